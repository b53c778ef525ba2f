// Explains to people why evidence was refused.

import type { AttestationFault } from './evidence-desk.ts'

const weak = (what: string) => `${what}; change that, or allow it in a new token`

export const evidenceFaults: Readonly<Record<AttestationFault, string>> = {
  evidence_required:
    'this needs evidence of trusted hardware; ask from that machine, with a current Myelin',
  evidence_unasked: 'the evidence answers no open challenge; try again',
  evidence_late: 'the challenge has expired; try again',
  evidence_kind: 'the evidence comes from another kind of hardware; use the machine of the token',
  evidence_unverifiable: 'the authority cannot verify the evidence; see its log',
  evidence_too_large: 'the evidence is too large; send fewer certificates',
  evidence_unknown: 'this is no evidence of a known kind; check what produces it',
  evidence_malformed: 'the evidence is cut or has the wrong form; check what produces it',
  evidence_incomplete: 'a certificate or the collateral is missing; add it to the evidence',
  evidence_algorithm: 'the evidence uses an algorithm that is not supported; use other hardware',
  evidence_signature: 'the signature of the evidence is not valid; check what produces it',
  evidence_root: 'the evidence has no trusted root; add the root to its certificates',
  evidence_chain: 'the certificates of the evidence are not trusted; check them and the root',
  evidence_expired: 'a certificate or the collateral is not valid now; fetch a new one',
  evidence_key: 'the key of the hardware is not trusted; use the machine of the token',
  evidence_software: 'software has made the evidence, not hardware; use another device',
  evidence_event_log: 'the event log does not lead to the registers; read it again',
  evidence_debug: weak('the machine can be debugged'),
  evidence_migration: weak('the guest can be migrated'),
  evidence_vmpl: weak('the evidence comes from a lower privilege level'),
  evidence_tcb: weak('the firmware is not up to date'),
  evidence_unlocked: weak('the device is unlocked'),
  evidence_nonce: 'the evidence was made for another challenge or key; try again',
  evidence_measurement:
    'other software was started, or its measurement is retired; start an accepted one, or ask for a new token',
  evidence_claim: 'a claim has another value than the token demands; ask for a new token',
}
