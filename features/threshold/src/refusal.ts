// Why a member does not do something. Only the fixed word travels between members.

/** Below the threshold, the members cannot be changed either. */
export const quorumAdvice = 'start more members, or restore a lost one from its backup'

const joinAdvice =
  'each member has to reach each other one; run "myelin invite" at one and "myelin join" at the other, then repeat this command'

const overwriteAdvice =
  'run "myelin ca replicate --overwrite" at the member with the newest replica'

const advice = {
  member_absent:
    'a member does not answer; start its agent and check that it trusts the others; a threshold of members can replace a lost one with "myelin ca reshare --members NAMES"',
  member_busy: 'a member has too much to do; try again',
  member_restored: 'a restored member has to hear from the others first; see "myelin ca members"',
  member_unknown: 'the caller is no member of this authority',
  members_changed:
    'a member has shares from before a change of the members; run "myelin ca reshare --members NAMES" at a member with current ones',
  change_unfinished:
    'a change of the members is not finished; start all of them, and run "myelin ca reshare --members NAMES" again',
  shares_too_few:
    'fewer members than the threshold can pass on their shares; start or restore another one, and see "myelin ca members" there',
  key_lost:
    'too few members have a share of one issuer; compare "myelin ca members" at each, and give that issuer up with "myelin ca revoke LABEL --yes"',
  not_founder:
    'only the founder of the authority can ask for this, unless all members have approved "myelin ca replicate"',
  authority_unknown: 'the agent is no member of this authority',
  authority_exists:
    'an agent can be a member of one authority; "myelin end threshold" deletes its shares for good',
  not_approved: 'the operator has not approved it; see "myelin ca members" at that member',
  request_unknown: 'no request has this id; list them with "myelin ca members"',
  request_malformed: 'the request is not valid, or the member runs an older version',
  request_expired: 'the request has expired, or a clock is wrong',
  approvals_too_many: 'too many approvals are open; wait until some expire',
  call_malformed: 'a call was not valid',
  call_too_large: 'a call was too large',
  answer_malformed: 'a member has sent an answer that is not valid',
  message_unknown: 'members sign only certificates, lists, OCSP responses and trust bundles',
  certificate_differs: 'the certificate is not the one that was approved',
  issuer_not_shared: 'members certify only issuers whose key they share',
  issuer_distrusted:
    'the issuer is distrusted or revoked; "myelin ca recover" lets its holders renew',
  agent_not_approved: 'the operator has approved it for another agent',
  agent_unsupported: 'only the approval of a token or of one certificate can name an agent',
  token_used: 'the approval was used for another key',
  renewal_unproven: 'the key of the present certificate has not signed the renewal',
  time_wrong: 'the times are not those of now; check the clocks of the members',
  revocation_dropped: 'a revocation that a member knows is missing',
  distrust_dropped: 'a distrusted issuer that a member knows is missing',
  revocations_too_many: 'the members keep no more revocations; create another authority',
  key_unknown: 'the member has no share of this key',
  keys_too_many: 'the members keep no more keys; create another authority',
  round_unknown: 'the round is over, or has expired',
  deals_differ: 'the members have not seen the same first round of key generation',
  deal_invalid: 'a member has sent a wrong first round of key generation',
  key_share_invalid: 'a member has sent a wrong share of a key',
  commitment_invalid: 'a member has sent a wrong commitment',
  share_invalid: 'a member has sent a wrong share of a signature',
  members_too_few:
    'a replicated register needs at least four members; add some with "myelin ca reshare --members NAMES"',
  cluster_missing:
    'this agent is in no Byzantine cluster, which a replicated register needs; if the other members have one, run "myelin cluster join" with its founders here and "myelin cluster add" there; only if none has, start it at each of them, after "myelin cluster leave" at one that is in another cluster',
  cluster_differs:
    'the cluster has to consist of exactly the members; change it with "myelin cluster add" and "myelin cluster remove"',
  cluster_unavailable:
    'the cluster that holds the register cannot decide; see "myelin cluster status"',
  cluster_full:
    'the cluster has no room for the register; delete other values with "myelin cluster delete"',
  register_replicated:
    'the cluster has a later register than this folder; move the folder away, and run "myelin ca replicate"',
  register_missing: `the cluster has no register; repeat an interrupted "myelin ca replicate", or else ${overwriteAdvice}`,
  register_damaged: `a block of the register in the cluster is missing or altered; ${overwriteAdvice}`,
  register_diverged: `the register in the cluster lacks changes that this replica has; ${overwriteAdvice}`,
} as const

export type Fault = keyof typeof advice

export class Refusal extends Error {
  /** One of `Fault`, or a fault of the issuer's policy. */
  readonly fault: string
  /** The id of the agent that has caused it, in the view of the member that refuses. */
  readonly blames: string | undefined

  constructor(
    fault: Fault | (string & {}),
    details: { blames?: string; says?: string; mend?: string | undefined } = {},
  ) {
    const known = Object.hasOwn(advice, fault) ? advice[fault as Fault] : 'a member has refused'
    const { says, mend = known } = details
    super(says === undefined ? mend : `${mend} (${says})`)
    this.fault = fault
    this.blames = details.blames
  }
}

export function insist(condition: unknown, fault: Fault): asserts condition {
  if (!condition) throw new Refusal(fault)
}

/** Names each member that has failed. The fault is one that the authority can mend, if any is. */
export function refusalOfAll(
  failures: ReadonlyMap<string, Refusal>,
  nameOf: (agent: string) => string,
): Refusal {
  const faults = Array.from(failures.values(), ({ fault }) => fault)
  const fault =
    faults.find((one) => one.endsWith('_dropped')) ??
    faults.find((one) => one !== 'member_absent') ??
    'member_absent'
  const lines = Array.from(failures, ([agent, { fault, blames }]) => {
    if (fault === 'member_absent' && blames !== undefined)
      return `${nameOf(agent)} cannot reach ${nameOf(blames)}`
    return `${nameOf(agent)}: ${fault}${blames === undefined ? '' : ` of ${nameOf(blames)}`}`
  })
  const isBetweenOthers =
    fault === 'member_absent' && failures.values().every(({ blames }) => blames !== undefined)
  const mend = isBetweenOthers && failures.size > 0 ? joinAdvice : undefined
  return new Refusal(fault, { says: lines.sort().join(', '), mend })
}
