// The end of a handshake in which a side has shown a binding (spec/session-protocol.md §3.10).
// Each such side proves its ML-KEM key by decapsulating, as in KEMTLS:
//
//   [ciphertext] · finish                ->
//                                        <-       [ciphertext] · confirmation
//   confirmation                         ->
//
// Confirmations depend on the handshake hash, and all secrets of the session on the encapsulated ones.

import { concatBytes, emptyBytes, utf8Encode } from '@myelin/base'
import { equalConstantTime, hkdfExpand, hmac, wipe } from '@myelin/crypto'
import {
  type Established,
  failed,
  forget,
  type HandshakeStep,
} from '../handshake/handshake-steps.ts'
import type { Unproved } from '../handshake/proof-parts.ts'
import type { Admission } from '../session-options.ts'
import { type Binding, checkBinding } from './binding.ts'
import { ciphertextBytes, sealFinish } from './finish-seal.ts'

export interface AwaitingProof {
  receive(bytes: Uint8Array): HandshakeStep<never>
  dispose(): void
}

interface Proving {
  readonly unproved: Unproved
  /** Set for the initiator. */
  readonly finish: Uint8Array | undefined
  readonly nowMs: number
  /** Whether the initiator shows itself to a responder that claims this key. */
  screen(fingerprint: string | undefined): Admission | Promise<Admission>
}

/** Takes ownership of the secrets, unless it rejects. */
export async function beginProof(
  established: Established,
  { unproved, finish, nowMs, screen }: Proving,
): Promise<HandshakeStep<AwaitingProof>> {
  const { shown, secret = emptyBytes } = unproved
  const checked = shown.length > 0 ? checkBinding(established.peer.agent, shown, nowMs) : undefined
  if (checked?.ok === false) {
    forget(established)
    wipe(secret)
    return failed('SESSION_POST_QUANTUM_PROOF', checked.fault)
  }
  const peer = checked?.value
  if (finish === undefined) return respond(established, peer, secret)
  const admission = await screen(peer?.fingerprint)
  if (admission.isAdmitted) return initiate(established, peer, unproved, finish)
  forget(established)
  return failed(admission.code, admission.detail)
}

function initiate(
  established: Established,
  peer: Binding | undefined,
  { own, acceptHash }: Unproved,
  finish: Uint8Array,
): HandshakeStep<AwaitingProof> {
  const sealed = peer && sealFinish(peer.kemKey, finish, acceptHash)
  const first = sealed?.secret ?? emptyBytes
  const receive = (bytes: Uint8Array): HandshakeStep<never> => {
    const at = own === undefined ? 0 : ciphertextBytes
    if (bytes.length !== at + 32) return failed('SESSION_POST_QUANTUM_PROOF', 'proof_length')
    const second = own?.decapsulate(bytes.subarray(0, at)) ?? emptyBytes
    const { responder, initiator } = mix(established, first, second)
    if (!equalConstantTime(bytes.subarray(at), responder))
      return failed('SESSION_POST_QUANTUM_PROOF', 'proof_wrong')
    return { kind: 'established', send: initiator, established: proved(established, peer) }
  }
  const dispose = () => {
    wipe(first)
    forget(established)
  }
  return { kind: 'continue', send: sealed?.bytes ?? finish, next: { receive, dispose } }
}

function respond(
  established: Established,
  peer: Binding | undefined,
  first: Uint8Array,
): HandshakeStep<AwaitingProof> {
  const { ciphertext = emptyBytes, sharedSecret = emptyBytes } = peer?.kemKey.encapsulate() ?? {}
  const { responder, initiator } = mix(established, first, sharedSecret)
  const receive = (bytes: Uint8Array): HandshakeStep<never> => {
    if (bytes.length !== initiator.length)
      return failed('SESSION_POST_QUANTUM_PROOF', 'proof_length')
    if (!equalConstantTime(bytes, initiator))
      return failed('SESSION_POST_QUANTUM_PROOF', 'proof_wrong')
    return { kind: 'established', established: proved(established, peer) }
  }
  const next = { receive, dispose: () => forget(established) }
  return { kind: 'continue', send: concatBytes(ciphertext, responder), next }
}

/** Replaces the secrets of the session, wipes the encapsulated ones, and returns the confirmations. */
function mix(
  { secrets, resumption, transcript }: Established,
  first: Uint8Array,
  second: Uint8Array,
) {
  const proof = hmac('sha256', transcript, first, second, secrets.exporter)
  const derive = (label: string) => hkdfExpand('sha256', proof, utf8Encode(label), 32)
  const key = derive('myelin proof mix')
  const tickets = resumption === undefined ? [] : [resumption.secret]
  for (const secret of [secrets.send, secrets.receive, secrets.exporter, ...tickets]) {
    const mixed = hmac('sha256', key, secret)
    secret.set(mixed)
    wipe(mixed)
  }
  const responder = derive('myelin proof responder')
  const initiator = derive('myelin proof initiator')
  for (const secret of [first, second, proof, key]) wipe(secret)
  return { responder, initiator }
}

/** The object is kept, because a copy would lose its concealed fields. */
function proved(established: Established, peer: Binding | undefined): Established {
  return Object.assign(established, { unproved: undefined, postQuantumKey: peer?.fingerprint })
}
