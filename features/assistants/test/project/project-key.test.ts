import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Length } from '@myelin/base'
import {
  isSameProject,
  type ProjectFacts,
  projectKey,
  projectName,
  remoteAddress,
} from '../../src/project-key.ts'

function keyOf(machine: string, facts: Partial<ProjectFacts> = {}): string {
  const none = { aliases: [], roots: [], remotes: [], places: ['/app'], isComplete: true }
  return projectKey({ name: 'app', ...none, machine, ...facts })
}

test('a remote has one address over https and ssh, without its credentials', () => {
  for (const url of [
    'https://example.org/acme/shop',
    'https://anna:se/c@ret@Example.org:8443/Acme/Shop.git/',
    'https://example.org/acme/shop.git?token=secret',
    'git@example.org:acme/shop.git',
    'ssh://git@example.org:2222/acme/shop.git',
    'git://example.org/acme/shop',
  ])
    assert.equal(remoteAddress(url), 'example.org/acme/shop', url)
  for (const url of ['/srv/shop.git', '../shop', 'file:///srv/shop', 'C:\\shop', './a:b'])
    assert.equal(remoteAddress(url), undefined, url)
})

test('projects are compared by the best facts that both have, and by name if there are none', () => {
  const [shop, fork] = [['example.org/acme/shop'], ['example.org/anna/shop']]
  const cases: readonly (readonly [
    string,
    boolean,
    Partial<ProjectFacts>,
    Partial<ProjectFacts>,
  ])[] = [
    ['a fork', true, { roots: ['1'], remotes: shop }, { name: 'x', roots: ['1'], remotes: fork }],
    ['an orphan branch', true, { roots: ['1', '2'] }, { name: 'x', roots: ['2'] }],
    ['a rewritten history', true, { roots: ['1'], remotes: shop }, { roots: ['2'], remotes: shop }],
    ['a shallow clone', true, { roots: ['1'], remotes: shop }, { name: 'x', remotes: shop }],
    ['an alias of ssh', true, { remotes: shop }, { name: 'x', remotes: ['work/acme/shop'] }],
    ['no commit yet', true, { roots: ['1'] }, {}],
    ['no commit and another name', false, { roots: ['1'] }, { name: 'x' }],
    ['two histories', false, { roots: ['1'] }, { roots: ['2'] }],
    ['two shallow clones', false, { remotes: shop }, { remotes: ['example.org/acme/blog'] }],
  ]
  for (const [title, expected, one, other] of cases) {
    const [a, b] = [keyOf('laptop', one), keyOf('server', other)]
    assert.deepEqual([isSameProject(a, b), isSameProject(b, a)], [expected, expected], title)
  }
})

test('two folders of one name on one machine differ, unless git could not be asked', () => {
  const other = { places: ['/other/app'] }
  assert.ok(!isSameProject(keyOf('laptop'), keyOf('laptop', other)))
  assert.ok(isSameProject(keyOf('laptop'), keyOf('laptop', { ...other, isComplete: false })))
})

test('a bare name means every project that is called so, however long the name is', () => {
  const many = ['1', '2', '3', '4', '5']
  const name = 'ü'.repeat(100)
  const facts = { roots: many, remotes: many, places: many, aliases: many }
  const key = keyOf('laptop', { name, ...facts })
  assert.ok(utf8Length(key) <= 200)
  assert.ok(isSameProject(key, name) && isSameProject('1', key) && !isSameProject(key, 'app'))
  assert.equal(projectName(keyOf('laptop', { name: 'c#' })), 'c#')
})
