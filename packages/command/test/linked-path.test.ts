import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync, realpathSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { linkedPath } from '../src/linked-path.ts'

test('a path in the working folder keeps its link, and every path leads where it did', () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'myelin-links-'))
  const top = realpathSync(scratch.path)
  const [release, current] = [join(top, 'releases', '1'), join(top, 'current')]
  mkdirSync(release, { recursive: true })
  symlinkSync(release, current, 'dir')
  const linked = (path: string, PWD?: string) => linkedPath(path, { PWD }, release)
  assert.equal(linked('.', `${current}/`), current)
  assert.equal(linked(join(release, 'inbox'), current), join(current, 'inbox'))
  assert.equal(linked('../shared', current), join(top, 'releases', 'shared'))
  for (const stale of [undefined, top, join(top, 'gone'), 'current'])
    assert.equal(linked('.', stale), release)
})
