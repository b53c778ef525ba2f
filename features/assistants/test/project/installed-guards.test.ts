import assert from 'node:assert/strict'
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { folderOf } from '@myelin/fixtures/assistants/assistants-scene'
import * as fc from 'fast-check'
import { hasGuard, withGuard, withoutGuard } from '../../src/feature/guard/hook-text.ts'
import {
  installedGuards,
  installGuard,
  removeGuard,
  removeInstalledGuards,
} from '../../src/feature/guard/installed-guards.ts'

function placeIn(root: string, name: string, hooksFolder = join(root, name, '.git/hooks')) {
  const place = { repository: join(root, name), gitFolder: join(root, name, '.git'), hooksFolder }
  mkdirSync(place.gitFolder, { recursive: true })
  return place
}

test('a shell hook takes the guard once, and gets every byte back', async () => {
  const head = fc.constantFrom('', '#!/bin/sh\n', '#!/usr/bin/env bash\n', '#!/bin/sh -e\n')
  const rest = fc.string({ unit: fc.constantFrom('a', '$&', '\r', '\n', '\xff', ' ') })
  const property = fc.property(head, rest, (first, text) => {
    const guarded = withGuard(first + text) ?? assert.fail()
    assert.ok(hasGuard(guarded) && guarded.startsWith(first))
    assert.deepEqual([withGuard(guarded), withoutGuard(guarded)], [guarded, first + text])
  })
  await fc.assert(property, { seed: 7 })
  assert.equal(withGuard('#!/usr/bin/env python3\n'), undefined)
})

test('the hook of version 0.1 is replaced, or removed', () => {
  const earlier =
    '#!/bin/sh\n# Written by "myelin lease guard".\nexec /old/node main.js lease check --staged\n'
  assert.equal(withGuard(earlier), withGuard(undefined))
  assert.equal(withoutGuard(earlier), undefined)
})

test('all guards are listed and removed, and leave nothing behind', (t) => {
  const root = folderOf(t)
  const user = join(root, 'user')
  const [shop, blog] = [
    placeIn(root, 'shop'),
    placeIn(root, 'blog', join(root, 'blog/tools/hooks')),
  ]
  const [hook, bytes] = [
    join(shop.hooksFolder, 'pre-commit'),
    Buffer.from('#!/bin/sh\n# \xe4\nexec lint', 'latin1'),
  ]
  mkdirSync(shop.hooksFolder)
  writeFileSync(hook, bytes, { mode: 0o700 })
  for (const place of [shop, blog, blog]) assert.deepEqual(installGuard(user, place, 'script'), [])
  assert.deepEqual(
    installedGuards(user).map(({ isIntact }) => isIntact),
    [true, true],
  )
  removeInstalledGuards(user)
  assert.deepEqual([readFileSync(hook), readdirSync(shop.hooksFolder)], [bytes, ['pre-commit']])
  assert.deepEqual(
    [readdirSync(blog.repository), readdirSync(blog.gitFolder), readdirSync(user)],
    [['.git'], [], []],
  )
})

test('a global folder of hooks keeps the guard until its last repository has none', (t) => {
  const root = folderOf(t)
  const [user, hooks] = [join(root, 'user'), join(root, 'hooks')]
  const [shop, blog] = [placeIn(root, 'shop', hooks), placeIn(root, 'blog', hooks)]
  for (const place of [shop, blog]) installGuard(user, place, 'script')
  removeGuard(user, shop)
  assert.deepEqual(
    installedGuards(user).map(({ isIntact }) => isIntact),
    [true],
  )
  removeGuard(user, blog)
  assert.ok(!existsSync(hooks))
})

test('a hook that is switched off is neither changed nor switched on', (t) => {
  const root = folderOf(t)
  const place = placeIn(root, 'shop', root)
  const hook = join(root, 'pre-commit')
  writeFileSync(hook, '#!/bin/sh\n')
  chmodSync(hook, 0o644)
  assert.deepEqual(installGuard(join(root, 'user'), place, 'script'), [hook])
  assert.equal(readFileSync(hook, 'utf8'), '#!/bin/sh\n')
})
