// Whether the network policies of Kubernetes close port 9464 of a pod.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFenced } from '../src/reading/network-policies.ts'

const policy = (spec = {}, namespace = 'own') => ({
  kind: 'NetworkPolicy',
  metadata: { namespace },
  spec,
})
const admitting = (rule: object) => policy({ ingress: [rule] })
const unsure = { podSelector: { matchExpressions: [{}] } }

for (const [what, isClosed, policies, hostNetwork = false] of [
  ['a policy without rules', true, [policy()]],
  ['the network of the host', false, [policy()], true],
  ['a policy of another namespace', false, [policy({}, 'other')]],
  ['a policy for egress', false, [policy({ policyTypes: ['Egress'] })]],
  ['a policy for other pods', false, [policy({ podSelector: { matchLabels: { app: 'b' } } })]],
  ['a policy that may apply', false, [policy(unsure)]],
  ['an open policy that may apply too', false, [policy(), policy({ ...unsure, ingress: [{}] })]],
  ['a range that ends before it', true, [admitting({ ports: [{ port: 1, endPort: 9463 }] })]],
  ['a range that ends with it', false, [admitting({ ports: [{ port: 1, endPort: 9464 }] })]],
  ['a port by name', false, [admitting({ ports: [{ port: 'metrics' }] })]],
  ['all of IPv6', false, [admitting({ from: [{ ipBlock: { cidr: '::/0' } }] })]],
] as const)
  test(`with ${what}, a port is ${isClosed ? 'closed' : 'open'}`, { tags: ['slow'] }, () => {
    const pod = { metadata: { labels: { app: 'a' } }, spec: { hostNetwork } }
    assert.equal(isFenced({ pod, namespace: 'own', port: 9464 }, policies), isClosed)
  })
