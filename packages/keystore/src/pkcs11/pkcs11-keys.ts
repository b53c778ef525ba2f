// Keys on a PKCS#11 token: a smart card, a hardware security module or SoftHSM. The token signs,
// and no key leaves it.
//
// If a session is lost, because the token was unplugged or another part of the process shut down
// the module, the next call opens it again. It asks for the PIN each time, because the PIN is not
// stored.

import { randomBytes } from 'node:crypto'
import { isMainThread, type Worker } from 'node:worker_threads'
import { type Timer, utf8Encode } from '@myelin/base'
import { is } from '@myelin/base/options'
import { startThread, systemClock } from '@myelin/base/system'
import {
  checkKeyLabel,
  IdentityError,
  type IdentityErrorCode,
  type KeyAlgorithm,
  type KeyEntry,
  type KeyProvider,
  type SigningKey,
} from '@myelin/identity'
import { CallLimit } from '../call-limit.ts'
import { checkOptions, KeystoreError, type KeystoreErrorCode, providerClosed } from '../errors.ts'
import { tokenTimeoutMs } from '../limits.ts'
import type { TokenKey } from './token.ts'
import type {
  TokenAnswer,
  TokenCallName,
  TokenCalls,
  TokenFault,
  TokenQuestion,
} from './token-calls.ts'
import { threadCode } from './token-thread-code.ts'

/** Options of `pkcs11Keys`. */
export interface Pkcs11Options {
  /** The shared library of the token's manufacturer, such as `/usr/lib/softhsm/libsofthsm2.so`. */
  readonly modulePath: string
  /** The label of the token. You can leave it out if there is only one. */
  readonly tokenLabel?: string | undefined
  /** Returns the PIN. Called at each login, and the result is not stored. */
  readonly pin: () => string | Promise<string>
}

/** Logs in to a token. Throws `KEYSTORE_UNAVAILABLE`, `KEYSTORE_PLACE` or `KEYSTORE_LOGIN`. */
export async function pkcs11Keys(options: Pkcs11Options): Promise<KeyProvider> {
  checkOptions('pkcs11Keys', options, {
    modulePath: is.text,
    tokenLabel: is.text,
    pin: is.callback,
  })
  const keys = new Pkcs11Keys(options)
  try {
    await keys.connect()
    return keys
  } catch (error) {
    await keys[Symbol.asyncDispose]()
    throw error
  }
}

/** The number of providers in this thread that use each module. */
const users = new Map<string, number>()

function countUser(modulePath: string, change: 1 | -1): void {
  users.set(modulePath, (users.get(modulePath) ?? 0) + change)
}

interface Waiting {
  readonly timer: Timer
  resolve(output: unknown): void
  reject(error: Error): void
}

class Pkcs11Keys implements KeyProvider {
  readonly name = 'pkcs11'
  algorithms: readonly KeyAlgorithm[] = []
  readonly #options: Pkcs11Options
  readonly #worker: Worker
  readonly #waiting = new Map<number, Waiting>()
  readonly #limit = new CallLimit()
  #count = 0
  #connection: Promise<void> | undefined
  #isClosed = false

  constructor(options: Pkcs11Options) {
    this.#options = options
    const from = { url: import.meta.url, code: threadCode }
    this.#worker = startThread('token-thread', from, { name: 'pkcs11' })
    this.#worker.on('message', (answer: TokenAnswer) => this.#settle(answer))
    this.#worker.on('error', (error) => this.#end(error))
    this.#worker.on('exit', () => this.#end(undefined))
    this.#worker.unref()
    countUser(options.modulePath, 1)
  }

  /** Opens a session if there is none. */
  async connect(): Promise<void> {
    this.#connection ??= this.#logIn().catch((error) => {
      this.#connection = undefined
      throw error
    })
    await this.#connection
  }

  async generate(label: string, algorithm: KeyAlgorithm): Promise<SigningKey> {
    this.#check(label)
    // This call may be repeated. It comes first, so that there is a session for the one that may
    // not.
    await this.#call('find', label)
    const id = new Uint8Array(randomBytes(16))
    return this.#signing(await this.#callOnce('generate', { label, algorithm, id }))
  }

  async open(label: string): Promise<SigningKey | undefined> {
    this.#check(label)
    const key = await this.#call('find', label)
    return key === undefined ? undefined : this.#signing(key)
  }

  async list(): Promise<readonly KeyEntry[]> {
    const keys = await this.#call('list', undefined)
    return keys.map(({ label, algorithm, publicKey }) => ({ label, algorithm, publicKey }))
  }

  async remove(label: string): Promise<boolean> {
    this.#check(label)
    return await this.#call('remove', label)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isClosed) return
    const closing = this.#callOnce('close', undefined).catch(() => {})
    this.#isClosed = true
    await closing
    countUser(this.#options.modulePath, -1)
    await this.#worker.terminate()
  }

  #signing(key: TokenKey): SigningKey {
    const { algorithm, publicKey } = key
    return { algorithm, publicKey, sign: (message) => this.#call('sign', { key, message }) }
  }

  async #logIn(): Promise<void> {
    const { modulePath, tokenLabel, pin } = this.#options
    const isAlone = isMainThread && users.get(modulePath) === 1
    const choice = { modulePath, tokenLabel, isAlone }
    const secret = utf8Encode(await pin())
    const opening = this.#callOnce('open', { choice, pin: secret })
    // The thread has its own copy, which it wipes too.
    secret.fill(0)
    this.algorithms = await opening
  }

  /** Tries again with a new session if the old one was lost. */
  async #call<Name extends TokenCallName>(
    name: Name,
    input: TokenCalls[Name][0],
  ): Promise<TokenCalls[Name][1]> {
    this.#checkOpen()
    const connection = this.connect()
    await connection
    const used = this.#connection
    try {
      return await this.#callOnce(name, input)
    } catch (error) {
      if (!(error instanceof LostToken)) throw error
      if (this.#connection === used) this.#connection = undefined
      await this.connect()
      return await this.#callOnce(name, input)
    }
  }

  #callOnce<Name extends TokenCallName>(
    name: Name,
    input: TokenCalls[Name][0],
  ): Promise<TokenCalls[Name][1]> {
    this.#checkOpen()
    return this.#limit.run(async () => await this.#ask(name, input))
  }

  #ask<Name extends TokenCallName>(
    name: Name,
    input: TokenCalls[Name][0],
  ): Promise<TokenCalls[Name][1]> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>()
    this.#count += 1
    const question: TokenQuestion = { number: this.#count, name, input }
    const timer = systemClock.setTimer(tokenTimeoutMs, () => this.#giveUp(question))
    this.#waiting.set(question.number, { resolve, reject, timer })
    this.#worker.ref()
    this.#worker.postMessage(question)
    return promise as Promise<TokenCalls[Name][1]>
  }

  #settle(answer: TokenAnswer): void {
    const waiting = this.#waiting.get(answer.number)
    waiting?.timer.cancel()
    this.#waiting.delete(answer.number)
    if (this.#waiting.size === 0) this.#worker.unref()
    if ('fault' in answer) waiting?.reject(errorOf(answer.fault))
    else waiting?.resolve(answer.output)
  }

  /**
   * A call into a module cannot be cancelled. The thread keeps running it, and this provider cannot
   * be used any more.
   */
  #giveUp({ name }: TokenQuestion): void {
    const message = `the token did not answer "${name}" within ${tokenTimeoutMs} ms; check it, and open the provider again`
    this.#end(new Error(message))
  }

  /** The thread has ended, so all waiting calls fail. */
  #end(cause: unknown): void {
    for (const { reject, timer } of this.#waiting.values()) {
      timer.cancel()
      const message = 'the thread of the token has ended; open the provider again'
      reject(new KeystoreError('KEYSTORE_PLACE', message, { cause, kind: 'recoverable' }))
    }
    this.#waiting.clear()
    this.#isClosed = true
  }

  #check(label: string): void {
    this.#checkOpen()
    checkKeyLabel(label)
  }

  #checkOpen(): void {
    if (this.#isClosed) throw providerClosed()
  }
}

class LostToken extends KeystoreError {}

function errorOf({ code, message, isLost }: TokenFault): Error {
  if (code.startsWith('IDENTITY_'))
    return new IdentityError(code as IdentityErrorCode, message, { kind: 'usage' })
  const kind = isLost ? 'recoverable' : 'usage'
  const Kind = isLost ? LostToken : KeystoreError
  return new Kind(code as KeystoreErrorCode, message, { kind })
}
