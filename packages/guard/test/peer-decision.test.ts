// The decision on a peer, step by step. What it must say follows from docs/guides/access/permissions.md.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { admissionSteps, authorizePeer, type PeerFacts } from '@myelin/guard'
import * as fc from 'fast-check'

const valid = { state: 'valid', capabilities: 0x02, expiresMs: 1000 } as const
const nothing: PeerFacts = {
  isSelf: false,
  block: undefined,
  trusted: undefined,
  certificate: { state: 'unneeded' },
  certifiedRoles: ['worker'],
  hasLoan: false,
}
const byHand = { by: 'manual', roles: ['member'] } as const

function said(facts: Partial<PeerFacts>, engine?: () => boolean): string {
  const decision = authorizePeer({ ...nothing, ...facts }, engine)
  return decision.isAdmitted
    ? `${decision.by}: ${decision.roles}`
    : `${decision.step}: ${decision.reason}`
}

test('one reason is enough to be let in, and each says in which roles', () => {
  assert.equal(said({}), 'trust: not_trusted')
  assert.equal(said({ trusted: byHand }), 'manual: member')
  assert.equal(said({ certificate: valid }), 'certificate: worker')
  assert.equal(said({ hasLoan: true }), 'loan: ')
  assert.equal(said({ trusted: byHand, certificate: valid, hasLoan: true }), 'manual: member')
})

test('each step can refuse an agent that all later ones would let in', () => {
  const welcome = { trusted: byHand, certificate: valid, hasLoan: true }
  assert.equal(said({ ...welcome, isSelf: true, block: 'removed' }), 'identity: own_key')
  assert.equal(said({ ...welcome, block: 'removed' }), 'block: removed')
  const revoked = { state: 'refused', fault: 'certificate_revoked' } as const
  assert.equal(said({ ...welcome, certificate: revoked }), 'certificate: certificate_revoked')
  assert.equal(
    said({ ...welcome, certificate: { state: 'missing' } }),
    'certificate: certificate_missing',
  )
  assert.equal(
    said(welcome, () => false),
    'engine: engine_denied',
  )
})

test('a certificate is the most that its holder may do, whatever lets it in', () => {
  const decision = authorizePeer({ ...nothing, trusted: byHand, certificate: valid })
  assert.ok(decision.isAdmitted)
  assert.deepEqual([decision.capabilities, decision.expiresMs], [0x02, 1000])
})

test('the policy engine is asked for nobody who is refused anyway', () => {
  let asked = 0
  const engine = () => {
    asked += 1
    return true
  }
  said({}, engine)
  said({ trusted: byHand, block: 'blocked' }, engine)
  assert.equal(asked, 0)
  said({ trusted: byHand }, engine)
  assert.equal(asked, 1)
})

test('a fact that speaks against a peer never lets it in', async () => {
  const certificate = fc.constantFrom<PeerFacts['certificate']>(
    { state: 'unneeded' },
    { state: 'missing' },
    { state: 'refused', fault: 'certificate_expired' },
    valid,
  )
  const facts = fc.record({
    isSelf: fc.boolean(),
    block: fc.constantFrom(undefined, 'removed'),
    trusted: fc.constantFrom(undefined, byHand),
    certificate,
    certifiedRoles: fc.constant(['worker']),
    hasLoan: fc.boolean(),
  })
  const order = (one: PeerFacts) => {
    const decision = authorizePeer(one)
    return decision.isAdmitted ? admissionSteps.length : admissionSteps.indexOf(decision.step)
  }
  await fc.assert(
    fc.property(facts, (one) => {
      assert.ok(order({ ...one, block: 'removed' }) <= order(one))
      assert.ok(order({ ...one, isSelf: true }) === 0)
      if (one.certificate.state === 'valid') {
        const revoked = { state: 'refused', fault: 'certificate_revoked' } as const
        assert.ok(order({ ...one, certificate: revoked }) <= order(one))
      }
    }),
    { seed: 14, numRuns: 500 },
  )
})
