// The costs of routes, and the choice of a path for mail by them.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import {
  joinCosts,
  type RouteCost,
  routePreferences,
  scoreOf,
} from '../../mail/src/mailbox/navigator.ts'
import { PathChoice } from '../../mail/src/mailbox/path-choice.ts'
import type { MailPath, MailPathName } from '../../mail/src/mailbox/ports.ts'

const bob = 'bob' as AgentId
const plain: RouteCost = { latencyMs: 2000, energyMah: 0.2, attempts: 4, exposure: 2 }

function pathOf(name: MailPathName, cost?: MailPath['cost'], isOpen = true): MailPath {
  const reaches = () => ({ isOpen, reason: '' })
  return { name, reaches, carry: async () => undefined, ...(cost && { cost }) }
}

test('latency, energy and exposure of legs add up, their attempts multiply, and so scores add up', () => {
  verifies('R257')
  const leg = { latencyMs: 500, energyMah: 0.3, attempts: 2, exposure: 1 }
  const route = joinCosts(plain, leg)
  assert.deepEqual(route, { latencyMs: 2500, energyMah: 0.5, attempts: 8, exposure: 3 })
  assert.deepEqual(joinCosts(plain, joinCosts()), plain)
  assert.equal(scoreOf(plain), 2 + 2 + 2 + 2)
  for (const preference of routePreferences) {
    const sum = scoreOf(plain, preference) + scoreOf(leg, preference)
    assert.equal(scoreOf(route, preference), sum)
  }
})

test('each preference chooses the path that is best in that respect', () => {
  verifies('R257')
  const paths = {
    balanced: pathOf('relay', () => ({
      latencyMs: 1500,
      energyMah: 0.15,
      attempts: 3,
      exposure: 1.5,
    })),
    latency: pathOf('relay', () => ({ ...plain, latencyMs: 1000 })),
    energy: pathOf('bundle', () => ({ ...plain, energyMah: 0.1 })),
    reliability: pathOf('direct', () => ({ ...plain, attempts: 2 })),
    privacy: pathOf('bundle', () => ({ ...plain, exposure: 1 })),
  }
  for (const preference of routePreferences) {
    const choice = new PathChoice(preference)
    for (const path of Object.values(paths)) choice.add(path)
    assert.equal(choice.choose(bob), paths[preference], preference)
  }
})

test('paths without a cost of their own keep their order, whatever is preferred', () => {
  for (const preference of routePreferences)
    for (const bytes of [0, 1024, 2 ** 24]) {
      const choice = new PathChoice(preference)
      const chosen = (['mix', 'bundle', 'relay', 'direct'] as const).map((name) => {
        choice.add(pathOf(name))
        return (choice.choose(bob, 'auto', bytes) as MailPath | undefined)?.name
      })
      assert.deepEqual(chosen, [undefined, 'bundle', 'relay', 'direct'])
    }
})

test('a bundle that arrives soon beats a relay, unless the mail is too large for that', () => {
  verifies('R257')
  const choice = new PathChoice()
  const [relay, bundle] = [
    pathOf('relay'),
    pathOf('bundle', (_, bytes) => (bytes < 5000 ? plain : undefined)),
  ]
  for (const path of [pathOf('direct', undefined, false), relay, bundle]) choice.add(path)
  assert.equal(choice.choose(bob, 'auto', 100), bundle)
  assert.equal(choice.choose(bob, 'auto', 10_000), relay)
  assert.equal(choice.choose(bob, 'relay', 100), relay)
  assert.ok(choice.isBetter(bob, 'bundle', 'relay') && !choice.isBetter(bob, 'relay', 'bundle'))
  const { path, paths } = choice.explain(bob)
  assert.deepEqual(
    [path, ...paths.map(({ name }) => name)],
    ['bundle', 'direct', 'bundle', 'relay'],
  )
  assert.deepEqual([paths[0]?.cost, paths[1]?.cost], [undefined, plain])
})
