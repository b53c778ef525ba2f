// The hybrid Noise handshake as a connection encrypter of libp2p, after the working draft of
// 2026-07-06 in libp2p/specs #727.
//
//   /noise-mlkem768-hfs/0.1.0     Noise_XXhfs_25519+MLKEM768_ChaChaPoly_SHA256
//   /noise-mlkem768-hfs/0.2.0     the same; so the branches of js-, py-, rust- and nim-libp2p call it
//   -> e, e1      <- e, ee, ekem1, s, es      -> s, se
//
// The frames, the payload and the identity are those of plain libp2p Noise. Recorded traffic stays
// secret even if X25519 is broken, but the identity of the peer is proved by Ed25519 alone. Nothing
// protects the choice between this handshake and the plain one, so leave `/noise` out if a
// connection must never fall back to it.

import type {
  Connection,
  ConnectionEncrypter,
  MessageStream,
  MultiaddrConnectionTimeline,
  PeerId,
  PrivateKey,
  SecureConnectionOptions,
  SecuredConnection,
  StreamMuxerFactory,
} from '@libp2p/interface'
import { concatBytes, emptyBytes, type Random, utf8Encode } from '@myelin/base'
import { HandshakeState, X25519KeyPair } from '@myelin/crypto'
import { Libp2pError } from './errors.ts'
import { decodeNoisePayload, encodeNoisePayload } from './noise-payload.ts'
import { libp2pModules } from './optional-packages.ts'
import { decodeU16, encodeU16, SealedStream } from './sealed-stream.ts'

const { publicKeyFromProtobuf, publicKeyToProtobuf } = libp2pModules().keys
const { peerIdFromPublicKey } = libp2pModules().peerId
const { lpStream } = libp2pModules().utils

/** The protocol ids of the handshake, the preferred one first. */
export const hybridNoiseProtocols = [
  '/noise-mlkem768-hfs/0.1.0',
  '/noise-mlkem768-hfs/0.2.0',
] as const
const protocolName = 'Noise_XXhfs_25519+MLKEM768_ChaChaPoly_SHA256'
const messageBytesMax = 65_535
const noMuxers: ReadonlyMap<string, StreamMuxerFactory> = new Map()
const signedPrefix = utf8Encode('noise-libp2p-static-key:')

/** The key is an object that a connection of libp2p shares with the stream under it. */
const transcripts = new WeakMap<MultiaddrConnectionTimeline, Uint8Array>()

/**
 * The hash of the handshake, which only the two ends of a connection share; undefined if the
 * connection used another handshake.
 */
export function transcriptOf({ timeline }: Pick<Connection, 'timeline'>): Uint8Array | undefined {
  return transcripts.get(timeline)
}

/** The components of libp2p that the encrypter needs. */
export interface EncrypterComponents {
  readonly privateKey: PrivateKey
  readonly upgrader: { getStreamMuxers(): Map<string, StreamMuxerFactory> }
}

export interface HybridNoiseOptions {
  readonly random: Random
  readonly protocol?: (typeof hybridNoiseProtocols)[number]
}

/** Creates the encrypter. It has a static key of its own, which the agent key signs once. */
export function hybridNoise({ random, protocol = hybridNoiseProtocols[0] }: HybridNoiseOptions) {
  return (components: EncrypterComponents): ConnectionEncrypter => {
    const handshake = new Handshake(components, random)
    return {
      protocol,
      secureOutbound: (connection, options) => handshake.run(connection, true, options),
      secureInbound: (connection, options) => handshake.run(connection, false, options),
    }
  }
}

class Handshake {
  readonly #components: EncrypterComponents
  readonly #random: Random
  readonly #staticKey: X25519KeyPair
  #signature: Uint8Array | undefined

  constructor(components: EncrypterComponents, random: Random) {
    this.#components = components
    this.#random = random
    this.#staticKey = X25519KeyPair.generate(random)
  }

  async run(
    connection: MessageStream,
    initiator: boolean,
    options: SecureConnectionOptions = {},
  ): Promise<SecuredConnection> {
    const framed = lpStream(connection, {
      lengthEncoder: encodeU16,
      lengthDecoder: decodeU16,
      maxDataLength: messageBytesMax,
    })
    using state = new HandshakeState({
      protocolName,
      initiator,
      prologue: emptyBytes,
      s: this.#staticKey,
      random: this.#random,
    })
    const send = (payload: Uint8Array) => framed.write(state.writeMessage(payload), options)
    const receive = async () => {
      const read = state.readMessage((await framed.read(options)).subarray())
      if (!read.ok) throw handshakeError(read.fault)
      return read.value
    }
    const skipsMuxers = options.skipStreamMuxerNegotiation === true
    const muxers = skipsMuxers ? noMuxers : this.#components.upgrader.getStreamMuxers()
    const ours = await this.#payload([...muxers.keys()])
    if (initiator) await send(emptyBytes)
    else {
      await receive()
      await send(ours)
    }
    const theirs = await verify(await receive(), state.remoteStatic, options.remotePeer)
    if (initiator) await send(ours)
    transcripts.set(connection.timeline, state.handshakeHash)
    const streamMuxer = theirs.streamMuxers.map((name) => muxers.get(name)).find(Boolean)
    return {
      connection: new SealedStream(framed.unwrap(), state.split()),
      remotePeer: theirs.peer,
      ...(streamMuxer !== undefined && { streamMuxer }),
    }
  }

  async #payload(streamMuxers: readonly string[]): Promise<Uint8Array> {
    const { privateKey } = this.#components
    this.#signature ??= await privateKey.sign(concatBytes(signedPrefix, this.#staticKey.publicKey))
    const identityKey = publicKeyToProtobuf(privateKey.publicKey)
    return encodeNoisePayload({ identityKey, identitySignature: this.#signature, streamMuxers })
  }
}

/**
 * The payload names the owner of the static key, and the owner's identity key has signed that key.
 */
async function verify(
  bytes: Uint8Array,
  staticKey: Uint8Array = emptyBytes,
  expected?: PeerId,
): Promise<{ readonly peer: PeerId; readonly streamMuxers: readonly string[] }> {
  const payload = decodeNoisePayload(bytes)
  if (!payload.ok) throw handshakeError(payload.fault)
  const { identityKey, identitySignature, streamMuxers } = payload.value
  const publicKey = publicKeyFromProtobuf(identityKey)
  const signed = concatBytes(signedPrefix, staticKey)
  if (!(await publicKey.verify(signed, identitySignature))) throw handshakeError('signature')
  const peer = peerIdFromPublicKey(publicKey)
  if (expected?.equals(peer) === false)
    throw handshakeError(`${peer} answered instead of ${expected}`)
  return { peer, streamMuxers }
}

function handshakeError(fault: string): Libp2pError {
  const message = `the hybrid handshake failed (${fault}); check that the peer speaks ${hybridNoiseProtocols[0]}`
  return new Libp2pError('LIBP2P_PROTOCOL', message, { kind: 'protocol' })
}
