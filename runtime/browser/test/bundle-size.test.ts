// What a page has to load for sessions, requests, mail and streams.

import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { bundleBrowser } from '../../../scripts/bundle-browser.ts'
import { growthFault } from '../../../scripts/sizes.ts'

test('the module for pages has not grown by 5 % over its recorded size', {
  tags: ['slow'],
}, async (t) => {
  const path = join(tmpdir(), `myelin-size-${process.pid}.mjs`)
  t.after(() => rmSync(path, { force: true }))
  const { code } = await bundleBrowser(path)
  const { length } = gzipSync(code, { level: 9 })
  t.diagnostic(`${code.length} bytes, ${length} compressed`)
  assert.equal(growthFault('the module for pages', length), undefined)
})
