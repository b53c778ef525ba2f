// Each requirement of A2A 1.0 that binds the offered bindings has a test that cites it. The list is
// that of the official compatibility kit.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { sharedPath, skipWithout } from '@myelin/testkit'

const list = 'vectors/a2a/requirements.json'

interface Requirement {
  readonly id: string
  readonly level: string
}

/** gRPC is not offered. */
const isOffered = ({ id }: Requirement) => !id.startsWith('GRPC-')

test('a test cites each MUST of the offered bindings', { skip: skipWithout(list) }, () => {
  const requirements = JSON.parse(readFileSync(sharedPath(list) ?? '', 'utf8')) as Requirement[]
  const cited = new Set(
    globSync('**/*.test.ts', { cwd: import.meta.dirname }).flatMap((name) => {
      const source = readFileSync(join(import.meta.dirname, name), 'utf8')
      const calls = source.matchAll(/\bmeets\(([^)]*)\)/g)
      return [...calls].flatMap(([, ids = '']) =>
        [...ids.matchAll(/'([^']+)'/g)].map(([, id]) => id),
      )
    }),
  )
  const musts = requirements.filter((one) => one.level === 'MUST' && isOffered(one))
  assert.ok(musts.length > 100)
  assert.deepEqual(
    musts.map(({ id }) => id).filter((id) => !cited.has(id)),
    [],
  )
  const known = new Set(requirements.map(({ id }) => id))
  assert.deepEqual(
    [...cited].filter((id) => !known.has(id ?? '')),
    [],
  )
})
