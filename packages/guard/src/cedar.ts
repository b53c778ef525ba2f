/**
 * Cedar (cedarpolicy.com) as the policy engine for sessions. Needs the package @cedar-policy/cedar-wasm.
 *
 * ```ts
 * // Needs: the package @cedar-policy/cedar-wasm
 * import { cedarEngine } from '@myelin/guard/cedar'
 * import { createAgent } from '@myelin/node'
 *
 * const policyEngine = await cedarEngine(`
 *   permit (principal in Role::"worker", action == Action::"connect", resource)
 *   when { context has ip && context.ip.isInRange(ip("10.0.0.0/8")) };
 *   permit (principal in Role::"member", action, resource);
 * `)
 * await using hub = await createAgent({ policyEngine, listen: ['/ip4/127.0.0.1/tcp/0'] })
 * for (const role of ['member', 'worker']) {
 *   await using guest = await createAgent({ name: role })
 *   const joining = guest.join(await hub.invite({ roles: [role] }))
 *   console.log(role, await joining.then(() => 'admitted', () => 'refused'))
 * }
 * // prints: member admitted
 * // prints: worker refused
 * ```
 */

// Policies are checked against the schema below when the engine is created. So a mistyped attribute
// is an error at once, and not a silent refusal later. They are parsed once, and a decision takes
// about 50 µs. Cedar denies by default, and forbid has precedence.

import type * as Cedar from '@cedar-policy/cedar-wasm/nodejs'
import { proxyOfUnknownCaller } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import { capabilityNames } from '@myelin/identity'
import { GuardError } from './errors.ts'
import type { AccessRequest, PolicyEngine } from './policy/policy-engine.ts'

/** The entities and attributes that policies can use. */
export const cedarSchema = `
entity Role;
entity Agent in [Role];
action connect appliesTo {
  principal: [Agent],
  resource: [Agent],
  context: {
    name: String,
    ip?: ipaddr,
    address: String,
    isInitiator: Bool,
    hasCertificate: Bool,
    capabilities: Set<String>,
    now: datetime,
  }
};
`

let engines = 0

export type LoadCedar = () => Promise<typeof Cedar>

/**
 * Creates an engine with these policies. Throws `GUARD_ENGINE` with the install command if the
 * package is missing, and `GUARD_POLICY` with all faults of the policies.
 */
export async function cedarEngine(
  policies: string,
  load: LoadCedar = importCedar,
): Promise<PolicyEngine> {
  const cedar = await importOptional(
    'cedar',
    load,
    (message, options) => new GuardError('GUARD_ENGINE', `Cedar policies: ${message}`, options),
  )
  checkPolicies(cedar, policies)
  engines += 1
  const preparsedPolicySetId = `myelin-${engines}`
  cedar.preparsePolicySet(preparsedPolicySetId, { staticPolicies: policies })
  const allows = (request: AccessRequest): boolean => {
    const answer = cedar.statefulIsAuthorized({ preparsedPolicySetId, ...callOf(request) })
    return answer.type === 'success' && answer.response.decision === 'allow'
  }
  const needsAddress = readsAddress(policies)
  return {
    authorize: (request) => {
      // A policy that forbids a network could not stop a caller from there whose address is unknown.
      if (needsAddress && proxyOfUnknownCaller(request.remoteAddress) !== undefined) return 'deny'
      return allows(request) ? 'allow' : 'deny'
    },
  }
}

/** Whether the policies decide by the address of a peer. */
export function readsAddress(policies: string): boolean {
  return /\bcontext\s*(?:\.|has\s|\[)\s*"?ip\b/.test(policies)
}

function checkPolicies(cedar: typeof Cedar, policies: string): void {
  const answer = cedar.validate({ schema: cedarSchema, policies: { staticPolicies: policies } })
  const faults =
    answer.type === 'failure'
      ? answer.errors.map(({ message, help }) => [message, help].filter(Boolean).join(': '))
      : answer.validationErrors.map(({ error }) => error.message)
  if (faults.length === 0) return
  const message = `the Cedar policies are not valid: ${faults.join('; ')}`
  throw new GuardError('GUARD_POLICY', message, { kind: 'usage' })
}

type Call = Omit<Cedar.StatefulAuthorizationCall, 'preparsedPolicySetId'>

function callOf(request: AccessRequest): Call {
  const { self, peer, name, roles, capabilities, remoteAddress, isInitiator, nowMs } = request
  const principal = { type: 'Agent', id: peer }
  const parents = roles.map((id) => ({ type: 'Role', id }))
  const [, kind, host = ''] = remoteAddress.split('/', 3)
  const ip = kind === 'ip4' || kind === 'ip6' ? host.split('%', 1)[0] : undefined
  return {
    principal,
    action: { type: 'Action', id: 'connect' },
    resource: { type: 'Agent', id: self },
    entities: [{ uid: principal, attrs: {}, parents }],
    context: {
      name,
      ...(ip === undefined ? {} : { ip: { __extn: { fn: 'ip', arg: ip } } }),
      address: remoteAddress,
      isInitiator,
      hasCertificate: capabilities !== undefined,
      capabilities: capabilityNames(capabilities ?? 0),
      now: { __extn: { fn: 'datetime', arg: new Date(nowMs).toISOString() } },
    },
  }
}

/** It loads WebAssembly from its own folder, so the parameter hides it from bundlers. */
function importCedar(specifier = '@cedar-policy/cedar-wasm/nodejs'): Promise<typeof Cedar> {
  return import(/* webpackIgnore: true */ /* @vite-ignore */ specifier)
}
