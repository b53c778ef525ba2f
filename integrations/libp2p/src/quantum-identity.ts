// Adds an identity that quantum computers cannot forge: the agent has an ML-DSA-87 key beside its
// Ed25519 key. The agent's peer record, signed with the Ed25519 key, names the ML-DSA key, and that
// key signs the transcript of the hybrid handshake. A node that remembers a peer's ML-DSA key can
// therefore verify the peer and the connection even if Ed25519 is broken.
//
//   /myelin/ml-dsa-87/1   -> (nothing)   <- record · signature over "myelin ml-dsa-87 1" ‖ agent id ‖ handshake hash
//
// Each part of the answer follows its length, in the format of libp2p.

import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { type Clock, concatBytes, describeError, utf8Encode } from '@myelin/base'
import { verifyMlDsa87 } from '@myelin/crypto'
import {
  AgentKeys,
  createPeerRecord,
  decodePeerRecord,
  type ProvidedAgentKeys,
  type SigningKey,
  signPeerRecord,
} from '@myelin/identity'
import { Libp2pError } from './errors.ts'
import { transcriptOf } from './hybrid-noise.ts'
import { dhtAnswerMs, quantumAnswerBytesMax } from './limits.ts'
import { libp2pModules } from './optional-packages.ts'

const { lpStream } = libp2pModules().utils

export const quantumIdentityProtocol = '/myelin/ml-dsa-87/1'
const domain = utf8Encode('myelin ml-dsa-87 1')
const publicKeyBytes = 2592

/**
 * The key in the form that a record uses: the last part of its `SubjectPublicKeyInfo` (RFC 9881
 * §4).
 */
export function quantumRecordKey({ publicKey }: SigningKey) {
  return { algorithm: 'ml-dsa-87', publicKey: publicKey.slice(-publicKeyBytes) } as const
}

/** Answers peers that ask for the ML-DSA key over a connection with the hybrid handshake. */
export async function showQuantumKey(
  swarm: Pick<Libp2p, 'handle'>,
  { keys, clock }: { readonly keys: AgentKeys | ProvidedAgentKeys; readonly clock: Clock },
  key: SigningKey,
): Promise<void> {
  const nowMs = clock.wallMs()
  const fields = {
    nowMs,
    sequence: Math.floor(nowMs),
    staticKey: keys.staticKey.publicKey,
    keys: [quantumRecordKey(key)],
  }
  const record =
    keys instanceof AgentKeys ? createPeerRecord(keys, fields) : await signPeerRecord(keys, fields)
  const answer = async (stream: Stream, connection: Connection) => {
    const transcript = transcriptOf(connection)
    if (transcript === undefined) throw noProof('the connection has no hybrid handshake')
    const signature = await key.sign(signedOf(record.agent, transcript))
    await lpStream(stream).writeV([record.encoded, signature])
    await stream.close()
  }
  await swarm.handle(quantumIdentityProtocol, answer, { runOnLimitedConnection: true })
}

/**
 * Returns the ML-DSA-87 key of the agent at the other end, 2,592 bytes. Throws `LIBP2P_PROTOCOL` if
 * the agent does not prove one.
 */
export async function askQuantumKey(connection: Connection): Promise<Uint8Array> {
  const transcript = transcriptOf(connection)
  if (transcript === undefined) throw noProof('the connection has no hybrid handshake')
  const options = { signal: AbortSignal.timeout(dhtAnswerMs) }
  const stream = await connection
    .newStream(quantumIdentityProtocol, { ...options, runOnLimitedConnection: true })
    .catch((cause) => Promise.reject(noProof(describeError(cause), cause)))
  const framed = lpStream(stream, { maxDataLength: quantumAnswerBytesMax })
  const record = decodePeerRecord((await framed.read(options)).subarray())
  const signature = (await framed.read(options)).subarray()
  await stream.close(options)
  if (!record.ok) throw noProof(record.fault)
  const { agent, keys } = record.value
  const key = keys.find(({ algorithm }) => algorithm === 'ml-dsa-87')?.publicKey
  if (agent !== connection.remotePeer.toString() || key === undefined)
    throw noProof('the record of the peer names no such key')
  if (!verifyMlDsa87(key, signedOf(agent, transcript), signature))
    throw noProof('the signature is wrong')
  return key
}

function signedOf(agent: string, transcript: Uint8Array): Uint8Array {
  return concatBytes(domain, utf8Encode(agent), transcript)
}

function noProof(reason: string, cause?: unknown): Libp2pError {
  const message = `the peer has not proved an ML-DSA-87 key: ${reason}`
  return new Libp2pError('LIBP2P_PROTOCOL', message, { kind: 'protocol', cause })
}
