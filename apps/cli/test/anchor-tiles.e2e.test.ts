// Anchors in a mock of Rekor that is large, or lies. Its tree follows RFC 6962 and its paths C2SP
// tlog-tiles, without the code under test.

import assert from 'node:assert/strict'
import { createHash, generateKeyPairSync, sign } from 'node:crypto'
import { cpSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent } from '@myelin/node'
import { agentLogKey, anchorCheckpoint, checkAnchors, openLog } from '@myelin/node/audit'
import { eventually } from '@myelin/testkit'
import { restingAnchors } from '../../../runtime/agent/src/health/anchor-lines.ts'
import { serve } from './anchor-services.ts'

const hash = (...parts: Buffer[]) => createHash('sha256').update(Buffer.concat(parts)).digest()
const splitOf = (count: number) => 2 ** (31 - Math.clz32(count - 1))

const { publicKey, privateKey } = generateKeyPairSync('ed25519')
const rawKey = Buffer.from(publicKey.export({ format: 'jwk' }).x ?? '', 'base64url')
/** C2SP signed-note. */
const keyId = hash(Buffer.from('mock\n\x01'), rawKey).subarray(0, 4)
const keyFolder = mkdtempDisposableSync(join(tmpdir(), 'myelin-rekor-'))
after(() => keyFolder.remove())
const rekorKeyFile = join(keyFolder.path, 'rekor.pem')
writeFileSync(rekorKeyFile, publicKey.export({ type: 'spki', format: 'pem' }))

class MockRekor {
  readonly entries: Buffer[] = []
  readonly #known = new Map<string, Buffer>()

  grow(size: number): void {
    while (this.entries.length < size) this.entries.push(Buffer.from(`${this.entries.length}`))
  }

  add(request: unknown) {
    const { hashedRekordRequestV002: hashedRekordV002 } = Object(request)
    const entry = Buffer.from(JSON.stringify({ spec: { hashedRekordV002 } }))
    const size = this.entries.push(entry)
    const hashes: string[] = []
    for (let from = 0; size - from > 1; from += splitOf(size - from))
      hashes.unshift(this.#root(from, splitOf(size - from)).toString('base64'))
    const inclusionProof = { hashes, checkpoint: { envelope: this.#checkpoint } }
    return { logIndex: `${size - 1}`, canonicalizedBody: entry.toString('base64'), inclusionProof }
  }

  get(path: string): Buffer {
    const [, level, digits = '', width = '256'] =
      /tile\/(\w+)\/([x\d/]+)(?:\.p\/(\d+))?$/.exec(path) ?? []
    if (level === undefined) return Buffer.from(this.#checkpoint)
    const first = Number(digits.replace(/\D/g, '')) * 256
    const span = 256 ** Number(level)
    const parts = Array.from({ length: Number(width) }, (_, i) => {
      if (level !== 'entries') return this.#root((first + i) * span, span)
      const entry = this.entries[first + i] as Buffer
      return Buffer.concat([Buffer.of(entry.length >> 8, entry.length & 255), entry])
    })
    return Buffer.concat(parts)
  }

  get #checkpoint(): string {
    const { length } = this.entries
    const text = `mock\n${length}\n${this.#root(0, length).toString('base64')}\n`
    const signature = Buffer.concat([keyId, sign(null, Buffer.from(text), privateKey)])
    return `${text}\n— mock ${signature.toString('base64')}\n`
  }

  #root(from: number, count: number): Buffer {
    if (count === 1) return hash(Buffer.of(0), this.entries[from] as Buffer)
    const [name, left] = [`${from} ${count}`, splitOf(count)]
    const root =
      this.#known.get(name) ??
      hash(Buffer.of(1), this.#root(from, left), this.#root(from + left, count - left))
    if (count >= 256) this.#known.set(name, root)
    return root
  }
}

test('anchors are found deep in a log, and forged tiles and proofs are refused', {
  tags: ['slow'],
}, async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'myelin-tiles-'))
  const agent = await createAgent({ home: home.path, audit: { mode: 'required' } })
  await agent.close()
  using log = openLog(join(home.path, 'audit', 'log.db'))
  const mock = new MockRekor()
  let forgeProof = (answer: ReturnType<MockRekor['add']>) => answer
  let forgeTile = (_path: string, bytes: Buffer): Buffer | undefined => bytes
  using server = await serve(async (request, response) => {
    const { method, url = '' } = request
    if (method === 'POST')
      return response.end(JSON.stringify(forgeProof(mock.add(await json(request)))))
    const bytes = forgeTile(url, mock.get(url))
    return response.writeHead(bytes ? 200 : 404).end(bytes)
  })
  const rekor = { url: server.url }
  const anchor = () => anchorCheckpoint(log.checkpoints().at(-1) ?? '', { rekor })
  const found = async (from?: number) =>
    (await checkAnchors(log, { rekor, key: agentLogKey(agent.id), from })).largest?.index
  mock.grow(300)
  assert.equal((await anchor()).index, 300)
  mock.grow(768)
  assert.deepEqual(
    [await found(), await found(256), await found(512), await found(768)],
    [300, 300, undefined, undefined],
  )
  mock.grow(65_900)
  await anchor()
  mock.grow(66_100)
  for (const from of [65_300, 65_536, 65_900]) assert.equal(await found(from), 65_900)

  const flipped = (bytes: Buffer) => Buffer.from(bytes.map((one, i) => (i === 3 ? one ^ 1 : one)))
  const without = (bytes: Buffer) =>
    Buffer.from(bytes.toString('latin1').replace('"spec"', '"spek"'), 'latin1')
  for (const [fault, tile, forge] of [
    ['entries_forged', 'tile/1/', flipped],
    ['entries_forged', 'tile/2/', flipped],
    ['entries_forged', 'tile/entries/257', without],
    ['malformed', 'tile/1/', (bytes: Buffer) => bytes.subarray(1)],
    ['malformed', 'tile/entries/', (bytes: Buffer) => bytes.subarray(0, -1)],
    ['tile_missing', 'tile/entries/257', () => undefined],
    ['malformed', 'checkpoint', () => undefined],
  ] as const) {
    forgeTile = (path, bytes) => (path.includes(tile) ? forge(bytes) : bytes)
    await assert.rejects(found(65_900), { message: new RegExp(`^rekor_${fault}`) }, tile)
  }

  const withHashes = (one: ReturnType<MockRekor['add']>, hashes: string[]) => ({
    ...one,
    inclusionProof: { ...one.inclusionProof, hashes },
  })
  const proofs: [string, typeof forgeProof][] = [
    ['not_included', (one) => ({ ...one, logIndex: '7' })],
    ['not_included', (one) => withHashes(one, one.inclusionProof.hashes.toReversed())],
    ['not_included', (one) => withHashes(one, [])],
    ['mismatch', (one) => ({ ...one, canonicalizedBody: 'e30=' })],
  ]
  for (const [fault, forge] of proofs) {
    forgeProof = forge
    await assert.rejects(anchor(), { message: new RegExp(`^rekor_${fault}`) })
  }
})

test('a checkpoint is anchored without its cosignatures', async () => {
  const mock = new MockRekor()
  using server = await serve(async (request, response) =>
    response.end(JSON.stringify(mock.add(await json(request)))),
  )
  const rekor = { url: server.url }
  const text = `log\n1\n${hash().toString('base64')}\n\n`
  const by = (name: string) => `— ${name} ${Buffer.alloc(68).toString('base64')}\n`
  await anchorCheckpoint(text + by('log'), { rekor })
  const anchor = await anchorCheckpoint(text + by('witness') + by('log'), { rekor })
  assert.equal(anchor.checkpoint, text + by('log'))
  await assert.rejects(anchorCheckpoint(text + by('witness'), { rekor }), /note_malformed/)
  assert.equal(mock.entries.length, 2)
})

test('an agent closes while Rekor is silent, and ends its request', {
  tags: ['slow'],
}, async () => {
  const seen: string[] = []
  using server = await serve((_request, response) => {
    seen.push('asked')
    response.on('close', () => seen.push('ended'))
  })
  const audit = {
    mode: 'required',
    rekorUrl: server.url,
    rekorKeyFile,
    anchorIntervalMs: 1000,
  } as const
  const agent = await createAgent({ audit })
  await eventually(() => seen.length > 0)
  const closed = agent.close()
  await eventually(() => seen.length > 1, { withinMs: 20_000 })
  await closed
  assert.deepEqual(seen, ['asked', 'ended'])
})

test('a log that was rolled back and has grown again does not count as anchored', {
  tags: ['slow'],
}, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-tiles-'))
  const at = (name: string) => join(folder.path, name)
  const mock = new MockRekor()
  using server = await serve(async (request, response) => {
    const { method, url = '' } = request
    response.end(method === 'POST' ? JSON.stringify(mock.add(await json(request))) : mock.get(url))
  })
  const audit = {
    mode: 'required',
    rekorUrl: server.url,
    rekorKeyFile,
    anchorIntervalMs: 1000,
  } as const
  const grow = async () =>
    (await createAgent({ home: at('home'), audit: { mode: 'required' } })).close()
  const saidBy = (lines: readonly { check?: string; state: string; says: string }[]) =>
    lines
      .flatMap(({ check, state, says }) => (check === 'anchor-age' ? `${state}: ${says}` : []))
      .join()
  const resting = async () =>
    saidBy(await restingAnchors(at('home'), { ...audit, file: undefined }, Date.now()))
  const anchoring = async (entry: number) => {
    await using agent = await createAgent({ home: at('home'), audit })
    await eventually(
      () => JSON.parse(readFileSync(at('home/audit-anchor'), 'utf8')).index === entry,
    )
    return saidBy((await agent.health()).lines)
  }
  await grow()
  cpSync(at('home/audit'), at('earlier'), { recursive: true })
  assert.match(await anchoring(0), /^ok: entry 0 of Rekor covers 2 of/)
  await grow()
  assert.match(await resting(), /^ok: /)
  assert.match(await anchoring(1), /^ok: /)
  rmSync(at('home/audit'), { recursive: true })
  cpSync(at('earlier'), at('home/audit'), { recursive: true })
  for (let i = 0; i < 3; i += 1) await grow()
  const differs = /^warning: the log does not match its anchor, entry 1 of Rekor/
  assert.match(await resting(), differs)
  assert.match(await anchoring(2), differs)
  assert.match(await resting(), differs, 'a later anchor does not end the warning')
  const nextShard = { ...audit, rekorUrl: `${server.url}/next`, file: undefined }
  assert.match(saidBy(await restingAnchors(at('home'), nextShard, Date.now())), differs)

  rmSync(at('home/audit'), { recursive: true })
  const gone = /^warning: the anchored log \S+ was deleted or replaced/
  assert.match(await resting(), gone)
  assert.match(await anchoring(3), gone)
  assert.match(await resting(), gone)
  // This is how a restore ends a log.
  rmSync(at('home/audit'), { recursive: true })
  writeFileSync(at('home/audit-origin'), '')
  assert.match(await anchoring(4), /^ok: /)

  // Anyone can make a key and a log, and anchor it.
  const other = await createAgent({ home: at('other'), audit: { mode: 'required' } })
  await other.close()
  const myelin = (line: string) =>
    runMyelin(`audit ${line} --log other/audit/log.db --rekor ${server.url}`.split(' '), {
      cwd: folder.path,
    })
  assert.equal((await myelin('anchor')).code, 0)
  assert.match((await myelin('verify --anchored')).stdout, /^caution: .*--key/m)
  assert.doesNotMatch((await myelin(`verify --anchored --key ${other.id}`)).stdout, /--key/)

  using log = openLog(at('other/audit/log.db'))
  const emptied = {
    size: log.size,
    entriesFrom: log.size,
    entries: () => [],
    hashes: log.hashes.bind(log),
    checkpoints: () => log.checkpoints(),
  }
  const options = { rekor: { url: server.url }, key: agentLogKey(other.id) }
  assert.match((await checkAnchors(emptied, options)).cautions.join(), /archived entries \(1\)/)
  assert.doesNotMatch((await checkAnchors(log, options)).cautions.join(), /archived/)
})

test('a log that was rewritten between two shards does not pass', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-shards-'))
  const at = (name: string) => join(folder.path, name)
  const shard = (mock = new MockRekor()) =>
    serve(async (request, response) => {
      const { method, url = '' } = request
      response.end(
        method === 'POST' ? JSON.stringify(mock.add(await json(request))) : mock.get(url),
      )
    })
  using older = await shard()
  using newer = await shard()
  const anchorAt = async (rekorUrl: string) => {
    const audit = { mode: 'required', rekorUrl, rekorKeyFile, anchorIntervalMs: 1000 } as const
    await using agent = await createAgent({ home: at('home'), audit })
    await eventually(() => 'index' in JSON.parse(readFileSync(at('home/audit-anchor'), 'utf8')))
    return agent.id
  }
  const verify = async (options: string) => {
    const words = `audit verify --anchored --home home ${options} --rekor ${newer.url}`.split(/ +/)
    const { code, stdout, stderr } = await runMyelin(words, { cwd: folder.path })
    return `${code} ${stdout}${stderr}`
  }
  await (await createAgent({ home: at('home'), audit: { mode: 'required' } })).close()
  cpSync(at('home/audit'), at('earlier'), { recursive: true })
  await anchorAt(older.url)
  rmSync(at('home/audit'), { recursive: true })
  cpSync(at('earlier'), at('home/audit'), { recursive: true })
  const key = agentLogKey(await anchorAt(newer.url))
  assert.match(await verify(''), /^1 .*has also anchored at 127/s)
  assert.match(await verify(`--rekor ${older.url}`), /^1 DAMAGED/)
  assert.match(await verify(`--rekor ${older.url} --rekor-from 0`), /one --rekor-from for each/)

  using log = openLog(at('home/audit/log.db'))
  const options = { key, rekor: { url: newer.url } }
  assert.equal((await checkAnchors(log, options)).isAnchored, true)
  const timestampRoots = [Uint8Array.of(0)]
  assert.equal((await checkAnchors(log, { ...options, timestampRoots })).isAnchored, false)
})
