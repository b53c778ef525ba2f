// The home of an agent inside an app: keys, trust, addresses and mail, as records in the host's file.

import { describeError, equalBytes, type Random, type Store, utf8Encode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { Ed25519KeyPair, encodeSpki, verifyEd25519, wipe, X25519KeyPair } from '@myelin/crypto'
import { ProvidedAgentKeys, TrustStore } from '@myelin/identity'
import { MemoryMailStore } from '@myelin/mail'
import type { Home, HomeParts } from '../home/home.ts'
import { EmbeddedError, hostError } from './errors.ts'
import type { Host, HostFile, HostIdentity } from './host.ts'
import { homeShares, mailBounds, readKeptMax } from './limits.ts'
import { RecordFile } from './record-file.ts'
import { openRecordJournal } from './record-journal.ts'

const keyNames = { public: 'key/public', seed: 'key/identity', static: 'key/static' } as const
const storePrefix = 'store/'
const secretBytes = 32

/** The file of an agent without a home. */
const noFile: HostFile = { read: () => undefined, write() {}, replace() {}, close() {} }

/** Without a name, nothing lasts longer than the agent. */
export async function openHostHome(
  host: Host,
  name: string | undefined,
  { random, shares = homeShares }: HomeParts & { readonly shares?: typeof homeShares },
): Promise<Home> {
  if (host.identity !== undefined) await requireWorking(host.identity)
  const file = name === undefined ? noFile : await openFile(host, name)
  const records = await RecordFile.open(file, name ?? '', { clock: systemClock, shares })
  try {
    const keys = await openKeys(records, host.identity, random)
    const store = storeOver(records)
    const trust = await TrustStore.open(store, systemClock)
    const journal = name === undefined ? undefined : await openRecordJournal(records, random)
    const mailStore = new MemoryMailStore(random, readKeptMax, journal)
    const close = async () => {
      try {
        await mailStore.close()
      } finally {
        keys[Symbol.dispose]()
        await records.close()
      }
    }
    const lasting = journal && { records, attend: journal.attend }
    return { keys, store, trust, mailStore, mailOptions: mailBounds, close, ...lasting }
  } catch (error) {
    await records.close()
    throw error
  }
}

/** Otherwise peers would refuse each handshake, without a reason. */
async function requireWorking(identity: HostIdentity): Promise<void> {
  const probe = utf8Encode('myelin host key probe')
  try {
    if (!verifyEd25519(identity.publicKey, probe, await identity.sign(probe)))
      throw new Error('its signature does not fit its public key')
  } catch (cause) {
    const message = `the key of the host does not work: ${describeError(cause)}; give it an Ed25519 key`
    throw hostError(message, cause)
  }
}

async function openFile(host: Host, name: string): Promise<HostFile> {
  if (host.openFile === undefined)
    throw hostError('the host lacks openFile; add that, or leave out the home')
  try {
    return await host.openFile(name)
  } catch (cause) {
    const message = `the home "${name}" cannot be opened: ${describeError(cause)}`
    throw new EmbeddedError('EMBEDDED_HOME', message, { cause, kind: 'usage' })
  }
}

async function openKeys(
  records: RecordFile,
  given: HostIdentity | undefined,
  random: Random,
): Promise<ProvidedAgentKeys> {
  const known = await records.get(keyNames.public)
  const secretOf = async (name: string) =>
    known === undefined ? random.fill(new Uint8Array(secretBytes)) : await records.get(name)
  const seed = given === undefined ? await secretOf(keyNames.seed) : undefined
  const secret = (await secretOf(keyNames.static)) as Uint8Array
  try {
    const identity = given ?? (seed && Ed25519KeyPair.fromSeed(seed))
    if (identity === undefined || !equalBytes(identity.publicKey, known ?? identity.publicKey))
      throw hostError(
        'the home belongs to another identity key; give the host that key, or use another home',
      )
    const { publicKey } = identity
    const made = [
      [keyNames.public, publicKey],
      [keyNames.seed, seed],
      [keyNames.static, secret],
    ] as const
    if (known === undefined) await records.write(new Map(made))
    const signing = {
      algorithm: 'ed25519',
      publicKey: encodeSpki('ed25519', publicKey),
      sign: async (message: Uint8Array) => await identity.sign(message),
    } as const
    return new ProvidedAgentKeys(signing, X25519KeyPair.fromSecret(secret))
  } finally {
    for (const bytes of [seed, secret]) if (bytes !== undefined) wipe(bytes)
  }
}

function storeOver(records: RecordFile): Store {
  const change = (key: string, value?: Uint8Array) =>
    records.write(new Map([[storePrefix + key, value]]))
  return {
    get: (key) => records.get(storePrefix + key),
    put: change,
    delete: (key) => change(key),
    list: async (prefix) =>
      (await records.read(storePrefix + prefix)).map(([key]) => key.slice(storePrefix.length)),
  }
}
