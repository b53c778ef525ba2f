// A backup often outlasts the certificate in it, and an authority renews no expired one.

import { fileStore } from '@myelin/base/system'
import { capabilityNames } from '@myelin/identity'
import { attestationOid, type Certificate, capabilitiesOf, nameText } from '@myelin/identity/x509'

/** The other steps of a restore may take this long before the agent runs. */
const soonMs = 3_600_000

/** What the owner has to do about the enrolled certificate of a restored home. */
export async function certificateSteps(home: string, nowMs: number): Promise<readonly string[]> {
  const { loadHeld } = await import('@myelin/authority')
  // A damaged certificate must not cost the rest of the backup. The agent names it when it starts.
  const state = await loadHeld(fileStore(home)).catch(() => undefined)
  if (state === undefined) return []
  using _key = state.held.key
  const { notAfterMs } = state.held.certificate
  if (notAfterMs - nowMs > soonMs) return []
  const end = new Date(notAfterMs).toISOString()
  const enrolAgain = enrolmentAdvice(state.held.certificate)
  return [
    notAfterMs <= nowMs
      ? `The certificate in the backup expired at ${end}, so peers that check it refuse this agent; ${enrolAgain}`
      : `The certificate in the backup expires at ${end}; start the agent before then, so that it can renew it, or ${enrolAgain}`,
  ]
}

/** Not `ca recover`: that is for all agents, and refuses a certificate that the original has replaced since its end. */
function enrolmentAdvice(certificate: Certificate): string {
  const granted = capabilitiesOf(certificate)
  const names = capabilityNames(granted.ok ? granted.value : 0).join(', ') || 'none'
  const attested = certificate.extensions.has(attestationOid) ? ', attested' : ''
  const former = `${nameText(certificate.subject)}${attested}; capabilities: ${names}`
  return `make a token with "myelin ca token" at its authority, and give it to "myelin enrol" for this home. The token takes over nothing from the old certificate (${former}).`
}
