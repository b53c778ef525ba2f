// What the carrier of dark domains should know of them. A line has the name by which the owner knows a domain, never its address.

import { shellWord } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import { anonymityHealth } from '@myelin/onion/routes'
import type { DarkDomain, DomainAgent } from './dark-domains.ts'

type CarriedDomain = DarkDomain<DomainAgent> & { readonly isSettled: boolean }

/** The agent of a domain has these lines from its host. */
const reachChecks: readonly (string | undefined)[] = ['domain', 'anonymity']

/** Whether it can be called, and the troubles of its agent. */
export async function domainHealth(domain: CarriedDomain): Promise<readonly HealthLine[]> {
  const { lines } = await domain.agent.health()
  const troubles = lines.filter(
    ({ state, check }) => state !== 'ok' && !reachChecks.includes(check),
  )
  return [
    ...reachHealth(domain),
    ...heldOf(domain),
    ...troubles.map((line) => innerLine(domain, line)),
  ]
}

export function unopenedHealth(name: string, reason: string): HealthLine {
  const says = `the domain ${name} could not be opened: ${reason}`
  const mend = `remove the cause, then run "myelin dark create ${shellWord(name)}"; or delete the domain for good: myelin dark remove ${shellWord(name)}`
  return { check: 'domain', state: 'fault', says, mend }
}

export function reachHealth({ name, state, isSettled }: CarriedDomain): readonly HealthLine[] {
  if (state === undefined) return []
  const { fault, points, workBits, candidates } = state
  const line = { check: 'domain', figures: { work_bits: workBits } }
  if (fault === undefined)
    return [
      { ...line, state: 'ok', says: `the domain ${name} waits for callers at ${points} members` },
      anonymityHealth(`the host of the domain ${name}`, candidates),
    ]
  if (!isSettled)
    return [{ ...line, state: 'ok', says: `the domain ${name} is looking for members of the mesh` }]
  const says = `the domain ${name} cannot be called: ${fault}`
  const mend =
    'keep at least four members of the mesh connected, with mesh.isOn and onion.isOn, and check their clocks'
  return [{ ...line, state: 'fault', says, mend }]
}

function heldOf({ name, held }: CarriedDomain): readonly HealthLine[] {
  if (held.length === 0) return []
  const says = `since a restore, these callers cannot call the domain ${name}: ${held.join(', ')}`
  const domain = shellWord(name)
  const mend = `for each, run "myelin dark confirm ${domain} CALLER", or "myelin dark revoke ${domain} CALLER" if you had revoked it`
  return [
    { check: 'callers', state: 'warning', says, mend, figures: { held_callers: held.length } },
  ]
}

/** The figures stay out, because the metrics of the carrier would show what the domain does. */
function innerLine({ name, agent }: CarriedDomain, { state, says, mend }: HealthLine): HealthLine {
  const line = { check: 'domain-agent', state, says: `in the domain ${name}: ${says}` }
  const { home } = agent.configuration
  if (home === undefined || mend === undefined) return { ...line, ...(mend && { mend }) }
  // Without the home, a command would act on the carrier.
  const command = /^myelin [\w -]+$/.test(mend) ? mend : 'myelin doctor'
  return { ...line, mend: `${command} --home ${shellWord(home)}` }
}
