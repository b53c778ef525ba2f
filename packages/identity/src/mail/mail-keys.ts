// The keys to which mail is encrypted while its recipient is away (sealed-mail.ts). An agent
// publishes the newest in its peer record, replaces it every week, and deletes each key when the
// last record with it has expired. So an attacker who steals an agent's keys cannot read older
// mail. An agent that is switched off cannot delete keys. It signs no records either, and deletes
// what has expired meanwhile a day after it starts, because relays may hold mail for those keys.
//
// The keys are in a file of their own, encrypted with a key that is derived from the static key. So
// they are as well protected as the passphrase makes that one. The file contains for each key:
// made(u64 ms) · replaced(u64 ms, 0 for the newest) · seed(32).

import {
  ByteReader,
  ByteWriter,
  base64urlDecode,
  base64urlEncode,
  concatBytes,
  equalBytes,
  type Random,
  type Store,
  utf8Encode,
} from '@myelin/base'
import {
  hkdf,
  isFipsMode,
  keepSecret,
  refuseInFipsMode,
  sha256,
  wipe,
  XWingKeyPair,
  xchacha20Poly1305,
  xWingSeedBytes,
} from '@myelin/crypto'
import type { AgentIdentity } from '../agent-key.ts'
import { IdentityError } from '../errors.ts'
import {
  keyFileError,
  openOrMake,
  readKeyDocument,
  writeKeyDocument,
} from '../keys/key-document.ts'
import { mailKeyGraceMs, mailKeyPeriodMs, mailKeyRetentionMs, mailKeysMax } from '../limits.ts'
import type { PeerRecord, RecordKey } from '../peer-record.ts'

const formatName = 'myelin-mail-keys'
const defaultPath = 'mail.key'
const nonceBytes = 24
const entryBytes = 8 + 8 + xWingSeedBytes
const fileKeyInfo = utf8Encode('myelin mail keys v1')
/** Encrypted mail names its key by this many bytes of the SHA-256 of the public key. */
export const mailKeyIdBytes = 8

/** Where the mail keys are stored. */
export interface MailKeyFile {
  readonly store: Store
  /** The name of the file within the store. */
  readonly path?: string
  readonly random: Random
}

interface MailKey {
  readonly id: Uint8Array
  readonly pair: XWingKeyPair
  readonly seed: Uint8Array
  readonly madeMs: number
  /** 0 for the newest key. */
  readonly replacedMs: number
}

/** The mail keys of one agent. Disposing wipes them. */
export class MailKeys implements Disposable {
  readonly #identity: AgentIdentity
  readonly #file: MailKeyFile
  #keys: readonly MailKey[]

  private constructor(identity: AgentIdentity, file: MailKeyFile, keys: readonly MailKey[]) {
    this.#identity = identity
    this.#file = file
    this.#keys = keys
  }

  /**
   * Reads the keys, creates the first one, and replaces and deletes keys that are due. Throws
   * `IDENTITY_KEY_FILE` if the file is damaged.
   */
  static open(identity: AgentIdentity, file: MailKeyFile, nowMs: number): Promise<MailKeys> {
    return openOrMake(async () => {
      const keys = new MailKeys(identity, file, await readKeys(identity, file))
      await keys.renew(nowMs)
      return keys
    })
  }

  /**
   * Keeps the keys when an agent replaces its static key, which `save` stores durably. If the
   * process crashes in between, the keys are lost, and mail for them has to be sent again.
   */
  static async follow(
    { from, to }: { readonly from: AgentIdentity; readonly to: AgentIdentity },
    file: MailKeyFile,
    save: () => Promise<void>,
  ): Promise<void> {
    const keys = await readKeys(from, file)
    await file.store.delete(file.path ?? defaultPath)
    await save()
    if (keys.length > 0) await writeKeys(to, file, keys)
    for (const key of keys) forget(key)
  }

  /** The newest key, for the peer record. */
  get current(): RecordKey {
    refuseInFipsMode('X-Wing, with which mail is sealed,')
    const [newest] = this.#keys
    if (newest === undefined) {
      const message = 'the mail keys were disposed; dispose them after their last use'
      throw new IdentityError('IDENTITY_KEY', message, { kind: 'usage' })
    }
    return { algorithm: 'x-wing', publicKey: newest.pair.publicKey }
  }

  /**
   * Returns the key pair that an encrypted mail names; undefined if it belongs to another agent or
   * was deleted.
   */
  find(id: Uint8Array): XWingKeyPair | undefined {
    return this.#keys.find((key) => equalBytes(key.id, id))?.pair
  }

  /** The key pairs, the newest first, for what does not name its key. */
  all(): readonly XWingKeyPair[] {
    return this.#keys.map(({ pair }) => pair)
  }

  /** Returns a copy of the newest private key, for another thread. The caller wipes it. */
  exportSeed(): Uint8Array | undefined {
    return this.#keys[0]?.seed.slice()
  }

  /**
   * Replaces the newest key after its week, and deletes expired ones. Resolves with true if there
   * is a new key. That key is on disk before it is published.
   */
  async renew(nowMs: number): Promise<boolean> {
    // The provider has no X-Wing, so the agent has no mail keys.
    if (isFipsMode()) return false
    const [newest] = this.#keys
    const isDue = newest === undefined || nowMs >= newest.madeMs + mailKeyPeriodMs
    // An agent that runs makes a key each week, so it was off from a week after its last one.
    const last = this.#keys.find(({ madeMs }) => madeMs + mailKeyGraceMs <= nowMs)
    const ranMs = Math.min(nowMs, (last?.madeMs ?? nowMs) + mailKeyPeriodMs)
    // Records use a key only for its week, however late it was replaced.
    const kept = this.#keys.filter(
      ({ madeMs }) => ranMs < madeMs + mailKeyPeriodMs + mailKeyRetentionMs,
    )
    if (!isDue && kept.length === this.#keys.length) return false
    const replaced = kept.map((key) => (key.replacedMs === 0 ? { ...key, replacedMs: nowMs } : key))
    const keys = isDue ? [this.#make(nowMs), ...replaced].slice(0, mailKeysMax) : kept
    await writeKeys(this.#identity, this.#file, keys, newest === undefined)
    const gone = this.#keys.filter(({ seed }) => !keys.some((key) => key.seed === seed))
    this.#keys = keys
    for (const key of gone) forget(key)
    return isDue
  }

  [Symbol.dispose](): void {
    for (const key of this.#keys) forget(key)
    this.#keys = []
  }

  #make(nowMs: number): MailKey {
    const seed = this.#file.random.fill(new Uint8Array(xWingSeedBytes))
    return mailKey(seed, nowMs, 0)
  }
}

/** Returns the key to which mail for an agent is encrypted; undefined if its record has none, and in FIPS mode. */
export function mailKeyOf({ keys }: Pick<PeerRecord, 'keys'>): Uint8Array | undefined {
  if (isFipsMode()) return undefined
  return keys.find(({ algorithm }) => algorithm === 'x-wing')?.publicKey
}

export function mailKeyId(publicKey: Uint8Array): Uint8Array {
  return sha256(publicKey).subarray(0, mailKeyIdBytes)
}

/** Takes the seed and wipes it. */
function mailKey(seed: Uint8Array, madeMs: number, replacedMs: number): MailKey {
  const pair = XWingKeyPair.fromSeed(seed)
  return { id: mailKeyId(pair.publicKey), pair, seed: keepSecret(seed), madeMs, replacedMs }
}

function forget({ pair, seed }: MailKey): void {
  pair[Symbol.dispose]()
  wipe(seed)
}

async function writeKeys(
  identity: AgentIdentity,
  { store, path = defaultPath, random }: MailKeyFile,
  keys: readonly MailKey[],
  isNew = false,
): Promise<void> {
  const writer = new ByteWriter(keys.length * entryBytes, mailKeysMax * entryBytes)
  for (const { madeMs, replacedMs, seed } of keys) writer.u53(madeMs).u53(replacedMs).put(seed)
  const plain = writer.finish()
  const nonce = random.fill(new Uint8Array(nonceBytes))
  const key = fileKey(identity)
  const sealed = xchacha20Poly1305.seal(key, nonce, plain, utf8Encode(identity.agent))
  wipe(key)
  wipe(plain)
  const secrets = base64urlEncode(concatBytes(nonce, sealed))
  await writeKeyDocument(store, path, { format: formatName, version: 1, secrets }, { isNew })
}

async function readKeys(
  identity: AgentIdentity,
  { store, path = defaultPath }: MailKeyFile,
): Promise<readonly MailKey[]> {
  const document = await readKeyDocument(store, path, formatName)
  if (document === undefined) return []
  const bytes = base64urlDecode(document.secrets)
  if (bytes === undefined || bytes.length < nonceBytes) throw damaged(path)
  const key = fileKey(identity)
  const ad = utf8Encode(identity.agent)
  const [nonce, sealed] = [bytes.subarray(0, nonceBytes), bytes.subarray(nonceBytes)]
  const plain = xchacha20Poly1305.open(key, nonce, sealed, ad)
  wipe(key)
  if (plain === undefined || plain.length % entryBytes !== 0) throw damaged(path)
  const reader = new ByteReader(plain)
  const keys: MailKey[] = []
  while (reader.remaining > 0) {
    const [madeMs, replacedMs] = [reader.u53(), reader.u53()]
    keys.push(mailKey(reader.take(xWingSeedBytes).slice(), madeMs, replacedMs))
  }
  wipe(plain)
  return keys
}

function fileKey({ staticKey }: AgentIdentity): Uint8Array {
  const secret = staticKey.exportSecret()
  const key = hkdf('sha256', secret, new Uint8Array(0), fileKeyInfo, 32)
  wipe(secret)
  return key
}

function damaged(path: string): Error {
  return keyFileError(path, 'it belongs to another static key, or is damaged')
}
