// The ML-DSA key by which each peer is known in sessions (docs/guides/access/post-quantum.md). An agent id
// names only the Ed25519 key, so without a pin, a forger who has broken that key would leave the
// proof out, or bring a key of its own.

import type { Store } from '@myelin/base'
import { refuseInFipsMode } from '@myelin/crypto'
import { NodeError } from '@myelin/feature'
import { type AgentId, type DocumentForm, parseAgentId, SharedDocument } from '@myelin/identity'
import { postQuantumPinsMax, replacedKeysMax } from './limits.ts'

export interface PostQuantumPin {
  readonly agent: AgentId
  /** The SHA-256 of the key's SubjectPublicKeyInfo, in hexadecimal. */
  readonly key: string
  /** `met`: taken as it came, at the first session. */
  readonly source: 'met' | 'manual' | 'certificate'
  /** The start of the certificate that it came from, as Unix time in ms; 0 if that is not known. */
  readonly certifiedMs?: number
  /** The agent's earlier keys. A renewal would give one of them a newer certificate. */
  readonly replaced?: readonly string[]
}

/** Called when the pin of an agent has changed. `isOurs` is false if another process has done it. */
export type PinWatcher = (agent: AgentId, isOurs: boolean) => void

export const postQuantumPinsForm: DocumentForm<AgentId, PostQuantumPin> = {
  path: 'post-quantum-pins.json',
  decode: readPins,
  encode: (entries) => entries.map(([, pin]) => pin),
}

/** Accepts upper case and colons, as OpenSSL prints them. Throws `NODE_PEER` or `CRYPTO_FIPS`. */
export function readFingerprint(text: string): string {
  // No peer is asked for a proof there, so the pin would shut out the genuine one.
  refuseInFipsMode('post-quantum authentication')
  const key = String(text).replaceAll(':', '').toLowerCase()
  if (isFingerprint(key)) return key
  const message =
    'the fingerprint of a post-quantum key has 64 hexadecimal digits; at the peer, run: myelin keys post-quantum'
  throw new NodeError('NODE_PEER', message, { kind: 'usage' })
}

/** What a pin becomes when a certificate offers another. Undefined if it stays. */
export function certifiedPin(
  before: PostQuantumPin,
  offered: PostQuantumPin,
): PostQuantumPin | undefined {
  if (offered.source !== 'certificate' || before.source === 'manual') return undefined
  if (before.key === offered.key)
    return before.source === 'met' ? { ...before, ...offered } : undefined
  // A restore demotes pins to `met`, and leaves them their date.
  if (before.source === 'met' && before.certifiedMs === undefined) return undefined
  const isOlder = (offered.certifiedMs ?? 0) < (before.certifiedMs ?? 0)
  if (isOlder || before.replaced?.includes(offered.key)) return undefined
  return withReplacedKeys(offered, before)
}

export function withReplacedKeys(pin: PostQuantumPin, before: PostQuantumPin): PostQuantumPin {
  const keys = new Set([...(before.replaced ?? []), before.key, ...(pin.replaced ?? [])])
  keys.delete(pin.key)
  return keys.size === 0 ? pin : { ...pin, replaced: [...keys].slice(-replacedKeysMax) }
}

export class PostQuantumPins {
  readonly #document: SharedDocument<AgentId, PostQuantumPin>
  /** Pins that could not be stored. They hold until the process ends. */
  readonly #unkept = new Map<AgentId, PostQuantumPin>()
  readonly #watchers = new Set<PinWatcher>()

  private constructor(document: SharedDocument<AgentId, PostQuantumPin>) {
    this.#document = document
  }

  /** Throws `NODE_HOME` if the pins are damaged, because going on without them would let forgers in. */
  static async open(store: Store): Promise<PostQuantumPins> {
    return new PostQuantumPins(await SharedDocument.open(store, postQuantumPinsForm))
  }

  /** Forgetting older pins instead would let a crowd remove one. */
  get isFull(): boolean {
    return this.#document.entries.size + this.#unkept.size >= postQuantumPinsMax
  }

  get unkeptCount(): number {
    return this.#unkept.size
  }

  get(agent: AgentId): PostQuantumPin | undefined {
    const [stored, unkept] = [this.#document.entries.get(agent), this.#unkept.get(agent)]
    // A full disk must not bring back a key that a certificate has replaced.
    return (stored && unkept && certifiedPin(stored, unkept)) ?? stored ?? unkept
  }

  list(): PostQuantumPin[] {
    const agents = new Set([...this.#unkept.keys(), ...this.#document.entries.keys()])
    return [...agents].flatMap((agent) => this.get(agent) ?? [])
  }

  /** Adds or replaces a pin, which holds at once. Resolves when it is durable. */
  async put(pin: PostQuantumPin): Promise<void> {
    const { agent } = pin
    this.#unkept.set(agent, pin)
    const written = this.#document.put(agent, pin)
    this.#tell(agent, true)
    // False means that another process has just removed an earlier pin.
    if (!(await written)) {
      this.refresh()
      await this.#document.put(agent, pin)
    }
    if (this.#unkept.get(agent) === pin) this.#unkept.delete(agent)
  }

  /** Resolves when the removal is durable. */
  async remove(agent: AgentId): Promise<void> {
    const wasUnkept = this.#unkept.delete(agent)
    const { wasThere, durable } = this.#document.remove(agent)
    if (wasThere || wasUnkept) this.#tell(agent, true)
    await durable
  }

  /** Takes over what other processes have changed. */
  refresh(): void {
    for (const [agent] of this.#document.refresh()) this.#tell(agent, false)
  }

  watch(watcher: PinWatcher): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  #tell(agent: AgentId, isOurs: boolean): void {
    for (const watcher of this.#watchers) watcher(agent, isOurs)
  }
}

function isFingerprint(key: unknown): boolean {
  return typeof key === 'string' && /^[0-9a-f]{64}$/.test(key)
}

function readPins(value: unknown): [AgentId, PostQuantumPin][] {
  const isPin = (pin: Partial<PostQuantumPin> | null) =>
    typeof pin?.agent === 'string' &&
    parseAgentId(pin.agent).ok &&
    isFingerprint(pin.key) &&
    Number.isFinite(pin.certifiedMs ?? 0) &&
    (pin.replaced === undefined ||
      (Array.isArray(pin.replaced) && pin.replaced.every(isFingerprint))) &&
    (pin.source === 'met' || pin.source === 'manual' || pin.source === 'certificate')
  if (Array.isArray(value) && value.every(isPin)) return value.map((pin) => [pin.agent, pin])
  const message = `${postQuantumPinsForm.path} is damaged; restore the home from a backup`
  throw new NodeError('NODE_HOME', message, { kind: 'usage' })
}
