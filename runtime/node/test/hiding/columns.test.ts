// Nothing by which bytes leave an agent is missing from the test for leaks.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import * as columns from '@myelin/fixtures/hiding/columns'
import { mailPathNames } from '@myelin/mail'
import { discoveryNames } from '@myelin/overlay'
import * as features from '../../../agent/src/features.ts'

const root = resolve(import.meta.dirname, '../../../..')
const sorted = (names: Iterable<string>) => [...new Set(names)].sort()
const sources = globSync('{packages,features,integrations,runtime}/*/src/**/*.ts', { cwd: root })
const having = (pattern: RegExp) =>
  sources
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => pattern.test(readFileSync(join(root, path), 'utf8')))

test('each path for mail, method of discovery and feature has its column', () => {
  assert.deepEqual(sorted(Object.keys(columns.mailPaths)), sorted(mailPathNames))
  assert.deepEqual(sorted(Object.keys(columns.discoveryMethods)), sorted(discoveryNames))
  const builtIn = Object.values(features).map(({ name }) => name)
  assert.deepEqual(sorted(Object.keys(columns.features)), sorted(builtIn))
})

test('each carrier of mail has its column', () => {
  assert.deepEqual(sorted(Object.keys(columns.carriers)), sorted(having(/mailbox\.addPath\(/)))
})

test('each workspace that opens sockets has its column', () => {
  const users = having(
    /^import (?!type)[^;]*? from 'node:(?:net|dgram|tls|https?|http2)'|new HttpClient\(/m,
  )
  const workspaces = users.map((path) => path.split('/').slice(0, 2).join('/'))
  assert.deepEqual(sorted(Object.keys(columns.socketUsers)), sorted(workspaces))
})
