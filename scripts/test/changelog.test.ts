import assert from 'node:assert/strict'
import { test } from 'node:test'
import { changelogFaults } from '../docs/changelog.ts'

test('a changelog may have 3,500 words, and no more', () => {
  assert.deepEqual([...changelogFaults('word\n'.repeat(3500))], [])
  assert.match([...changelogFaults('word '.repeat(3501))].join(), /has 3501 words/)
})

test('a section for other changes is refused', () => {
  assert.deepEqual([...changelogFaults('## [1.0.0]\n\n### Security\n\n### Added\n')], [])
  assert.match([...changelogFaults('## [1.0.0]\n\n### Fixed\n')].join(), /section "Fixed"/)
})
