import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { layAgentScript } from '../../../scripts/embed/agent-script.ts'

test('the script for apps can be built, so nothing in it imports a module of Node.js', {
  tags: ['slow'],
}, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-script-'))
  await layAgentScript(folder.path)
  assert.match(readFileSync(join(folder.path, 'myelin-agent.js'), 'utf8'), /\bvar myelin\b/)
})
