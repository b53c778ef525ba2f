// Runs the installed code of HTX in memory, and compares what it does with the text of HTX 1.1 (§5)
// and with RFC 9000 §16 and §A.1. Each trial returns what deviates, in words.

import { concatBytes, hexDecode, hexEncode, type Timer } from '@myelin/base'
import { systemRandom as random } from '@myelin/base/system'
import { X25519KeyPair } from '@myelin/crypto'
import type { htx } from '@myelin/htx/feature'
import { encodeCode, parseSiteAddress, ticketWorkBitsMax } from '@myelin/transport/site-address'

/** The code that is tried. */
export type HtxCode = Pick<
  Awaited<ReturnType<typeof htx.protocol>>,
  | 'createTicket'
  | 'Fallback'
  | 'FrameBuffer'
  | 'frameLayouts'
  | 'HtxSession'
  | 'isKeySpent'
  | 'PingSchedule'
  | 'proveTicket'
  | 'TicketGate'
>

export type Trial = (code: HtxCode) => string[] | Promise<string[]>

type Keys = Pick<ConstructorParameters<HtxCode['HtxSession']>[0], 'key' | 'serverKey'>

const hourMs = 3_600_000
const [streamType, keyUpdateType] = [0, 3] as const
/** Length, X25519, the key of ML-KEM-768 with its tag (FIPS 203, table 3), and an empty payload. */
const hybridHelloBytes = 2 + 32 + 1184 + 16 + 16

export const frameStructure: Trial = ({ frameLayouts: { spec } }) => {
  const head = (contentBytes: number) => spec.encode({ type: streamType, stream: 1, contentBytes })
  return deviations({
    'a head is not length, type and stream':
      hexEncode(head(0x010203) ?? bytes('')) === '0102030001',
    'the longest frame is not 16,777,215 bytes':
      head(2 ** 24 - 1) !== undefined && head(2 ** 24) === undefined,
  })
}

export const frameType: Trial = ({ frameLayouts: { spec } }) => {
  const types = Array.from({ length: 256 }, (_, type) => type)
  const taken = types.filter((type) => spec.decode(Uint8Array.of(0, 0, 0, type, 1))?.ok)
  return deviations({ 'the types are not 0 to 4': taken.join() === '0,1,2,3,4' })
}

export const varintEncoding: Trial = ({ frameLayouts: { spec } }) => {
  const examples = { '25': 37, '7bbd': 15_293, '9d7f3e7d': 494_878_333 }
  const isRight = Object.entries(examples).every(([hex, stream]) => {
    const written = spec.encode({ type: streamType, stream, contentBytes: 0 }) ?? bytes('')
    const read = spec.decode(bytes(`00000000${hex}`))
    return hexEncode(written) === `00000000${hex}` && read?.ok && read.value.stream === stream
  })
  return deviations({ 'stream numbers are not the varints of QUIC': isRight })
}

export const frameBuffer: Trial = ({ FrameBuffer }) => {
  const [pieces, bounded] = [new FrameBuffer(), new FrameBuffer({ bytesMax: 100 })]
  const frame = bytes(`0000020001${'00'.repeat(2 + 16)}`)
  const ends = [...frame].map((byte) => {
    pieces.push(Uint8Array.of(byte))
    return pieces.next()?.ok
  })
  bounded.push(bytes('0000650001'))
  return deviations({
    'a frame in pieces is not joined': ends.indexOf(true) === frame.length - 1,
    'a frame above the bound is not refused at its head': bounded.next()?.ok === false,
  })
}

export const frameValidation: Trial = (code) => {
  const refuses = (forge: (frame: Uint8Array) => Uint8Array, side: 'client' | 'server') => {
    using pair = connect(code)
    pair[side].receive(forge(pair.frame()))
    return pair[side].state === 'closed'
  }
  const changed = (frame: Uint8Array) => frame.with(-1, (frame.at(-1) ?? 0) ^ 1)
  return deviations({
    'a correct frame is refused': !refuses((frame) => frame, 'server'),
    'a changed frame is accepted': refuses(changed, 'server'),
    'a frame is accepted twice': refuses((frame) => concatBytes(frame, frame), 'server'),
    'both directions have one key': refuses((frame) => frame, 'client'),
  })
}

export const noiseHandshake: Trial = (code) => {
  using pair = connect(code)
  using stranger = connect(code, { isKeyWrong: true })
  return deviations({
    'the handshake does not end': pair.client.state === 'open' && pair.server.state === 'open',
    'it does not have three messages': pair.handshake.length === 3,
    'it has no key of ML-KEM-768': pair.handshake[0]?.length === hybridHelloBytes,
    'a server with another key is accepted': stranger.client.state !== 'open',
  })
}

export const keyLife: Trial = (code) => {
  using pair = connect(code)
  const [first, second] = [pair.frame(), pair.frame()]
  pair.wait(hourMs)
  return deviations({
    'two frames have one nonce': hexEncode(first) !== hexEncode(second),
    'a key lasts longer than an hour': pair.frame()[3] === keyUpdateType,
    'a key lasts for more than 65,536 frames': code.isKeySpent(2 ** 16, 0, 0),
    'a key lasts for more than 8 GiB': code.isKeySpent(0, 2 ** 33, 0),
  })
}

export const tickets: Trial = ({ createTicket, TicketGate }) => {
  using pair = X25519KeyPair.generate(random)
  const key = { id: random.fill(new Uint8Array(8)), pair, publicKey: pair.publicKey }
  const [gate, nowMs] = [new TicketGate(() => [key]), Date.now()]
  // By chance, 24 tickets have one length once in 41²³ trials.
  const made = Array.from({ length: 24 }, () => createTicket(key, { random, nowMs }) ?? bytes(''))
  const [once, late] = made as [Uint8Array, Uint8Array]
  return deviations({
    'a ticket is refused': gate.accepts(once, nowMs),
    'a ticket is accepted twice': !gate.accepts(once, nowMs),
    'a ticket is accepted after two hours': !gate.accepts(late, nowMs + 2 * hourMs),
    'all tickets have one length': new Set(made.map(({ length }) => length)).size > 1,
  })
}

export const ticketWork: Trial = async ({ createTicket, proveTicket, TicketGate }) => {
  using pair = X25519KeyPair.generate(random)
  const key = { id: new Uint8Array(8), pair, publicKey: pair.publicKey }
  const nowMs = Date.now()
  const ticket = createTicket(key, { random, nowMs }) ?? bytes('')
  const isTaken = (workBits: number) =>
    new TicketGate(() => [{ ...key, workBits }]).accepts(ticket, nowMs)
  await proveTicket(ticket, 10, async () => {})
  return deviations({
    'a ticket with the work is refused': isTaken(10),
    'a ticket with too little work is accepted': !isTaken(64),
  })
}

export const workPauses: Trial = async ({ proveTicket }) => {
  // The first pause gives the search up. For this payload it would take longer than that.
  const paused = new Error('paused')
  const search = proveTicket(new Uint8Array(192), 20, () => Promise.reject(paused))
  return deviations({
    'a search for work does not pause': (await search.catch((error) => error)) === paused,
  })
}

export const workInAddress: Trial = () => {
  const read = (workBits: number) => {
    const code = encodeCode({ id: new Uint8Array(8), publicKey: new Uint8Array(32), workBits })
    return parseSiteAddress(`/dns4/a.example/tcp/443/htx/${code}`)?.service?.workBits
  }
  return deviations({
    'an address loses the work that it asks for': read(20) === 20,
    'an address can ask for work without end': read(ticketWorkBitsMax + 1) === undefined,
  })
}

/** Kolmogorov–Smirnov against 10 to 60 s. The jitter of 10 % makes a distance of 0.03, and chance less than 0.07. */
export const pingGaps: Trial = ({ PingSchedule }) => {
  const gapsMs: number[] = []
  const setTimer = (ms: number) => {
    gapsMs.push(ms)
    return { cancel: () => {} } as Timer
  }
  while (gapsMs.length < 4000)
    new PingSchedule({ clock: { setTimer }, random, ping: () => {} })[Symbol.dispose]()
  const distances = gapsMs
    .sort((one, other) => one - other)
    .map((ms, at) =>
      Math.abs(at / gapsMs.length - Math.min(1, Math.max(0, (ms - 10_000) / 50_000))),
    )
  return deviations({
    'the gaps between pings are not even from 10 to 60 s': Math.max(...distances) < 0.1,
  })
}

export const fallback: Trial = ({ Fallback }) => {
  const { retryMs, covers } = new Fallback({ monotonicMs: () => 0 }, random).plan([1, 2, 3])
  return deviations({
    'the retry does not wait 200 to 1,200 ms': retryMs >= 200 && retryMs <= 1200,
    'it has fewer than two covers': new Set(covers.map(({ site }) => site)).size >= 2,
    'a cover does not last 3 to 15 s': covers.every(
      ({ lifeMs }) => lifeMs >= 3000 && lifeMs <= 15_000,
    ),
  })
}

/** Takes each deviation with whether it is absent. */
function deviations(checks: Readonly<Record<string, boolean | undefined>>): string[] {
  return Object.keys(checks).filter((deviation) => checks[deviation] !== true)
}

function bytes(hex: string): Uint8Array {
  return hexDecode(hex) ?? new Uint8Array()
}

/** After the handshake, nothing arrives unless a trial hands it over. */
function connect({ HtxSession }: HtxCode, { isKeyWrong = false } = {}) {
  const owned = new DisposableStack()
  const [key, other] = [1, 2].map(() => owned.use(X25519KeyPair.generate(random)))
  const serverKey = (isKeyWrong ? other : key)?.publicKey
  const sent = { client: [] as Uint8Array[], server: [] as Uint8Array[] }
  let nowMs = 0
  const both = { exporter: random.fill(new Uint8Array(32)), random, monotonicMs: () => nowMs }
  const endOf = (role: 'client' | 'server', keys: Keys) => {
    const ignore = () => {}
    const write = (chunk: Uint8Array) => void sent[role].push(chunk.slice())
    const events = { write, opened: ignore, data: ignore, writable: ignore, closed: ignore }
    return owned.use(new HtxSession({ ...both, ...keys, role }, events))
  }
  const [client, server] = [endOf('client', { serverKey }), endOf('server', { key })]
  const handshake: Uint8Array[] = []
  client.start()
  for (const from of ['client', 'server', 'client'] as const) {
    const chunks = sent[from].splice(0)
    handshake.push(...chunks.slice(0, 1))
    ;(from === 'client' ? server : client).receive(concatBytes(...chunks))
  }
  let stream: number | undefined
  return {
    client,
    server,
    handshake,
    /** What the client writes for the same 32 bytes. */
    frame: () => {
      stream ??= client.openStream()
      client.send(stream, new Uint8Array(32))
      return concatBytes(...sent.client.splice(0))
    },
    wait: (ms: number) => {
      nowMs += ms
    },
    [Symbol.dispose]: () => owned.dispose(),
  }
}
