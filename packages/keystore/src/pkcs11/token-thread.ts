// The thread of one token. PKCS#11 calls may block for seconds, and must not block anything else.

import { type MessagePort, parentPort } from 'node:worker_threads'
import { IdentityError } from '@myelin/identity'
import { KeystoreError } from '../errors.ts'
import { Cryptoki, CryptokiFault } from './cryptoki.ts'
import { Token } from './token.ts'
import type {
  TokenAnswer,
  TokenCallName,
  TokenCalls,
  TokenFault,
  TokenQuestion,
} from './token-calls.ts'

const port = parentPort as MessagePort
let cryptoki: Cryptoki | undefined
let token: Token | undefined

type Handlers = {
  readonly [Name in TokenCallName]: (input: TokenCalls[Name][0]) => TokenCalls[Name][1]
}

const handlers: Handlers = {
  open: ({ choice, pin }) => {
    token = undefined
    cryptoki ??= Cryptoki.load(choice.modulePath)
    token = Token.open(cryptoki, choice, pin)
    return token.algorithms
  },
  find: (label) => live().find(label),
  list: () => live().list(),
  generate: ({ label, algorithm, id }) => live().generate(label, algorithm, id),
  sign: ({ key, message }) => live().sign(key, message),
  remove: (label) => live().remove(label),
  close: () => {
    try {
      token?.close()
    } finally {
      port.close()
    }
    return undefined
  },
}

port.on('message', ({ number, name, input }: TokenQuestion) => {
  port.postMessage(answer(number, () => handlers[name](input as never)))
})

function answer(number: number, work: () => unknown): TokenAnswer {
  try {
    return { number, output: work() }
  } catch (error) {
    return { number, fault: faultOf(error) }
  }
}

function live(): Token {
  if (token !== undefined) return token
  throw new KeystoreError('KEYSTORE_PLACE', 'there is no session with the token')
}

/** From pkcs11t.h: the errors after a token was unplugged, reset or used by another thread. */
const lost: ReadonlyMap<number, string> = new Map([
  [0x30, 'the device failed'],
  [0x31, 'the device is out of memory'],
  [0x32, 'the device was removed'],
  [0xb0, 'the session was closed'],
  [0xb3, 'the session was lost'],
  [0xe0, 'there is no token'],
  [0xe1, 'the token is not recognised'],
  [0x101, 'the login was lost'],
  [0x190, 'the module was shut down'],
])

const login: ReadonlyMap<number, string> = new Map([
  [0xa0, 'the PIN is wrong; correct it before the token locks itself'],
  [0xa1, 'the PIN contains characters that the token does not accept'],
  [0xa2, 'the PIN is too short or too long for the token'],
  [0xa3, 'the PIN has expired; set a new one'],
  [0xa4, 'the PIN is locked; the security officer can set a new one'],
  [0x102, 'the token has no user PIN yet; initialise it'],
])

function faultOf(error: unknown): TokenFault {
  if (error instanceof KeystoreError || error instanceof IdentityError)
    return { code: error.code, message: error.message, isLost: error.code === 'KEYSTORE_PLACE' }
  if (!(error instanceof CryptokiFault)) {
    // This is about the module's answer. A parser's message about a key must not get into a log.
    const message =
      error instanceof RangeError ? error.message : 'the answer of the module is malformed'
    return { code: 'KEYSTORE_ANSWER', message, isLost: false }
  }
  const { returned, message: what } = error
  const refusal = login.get(returned)
  if (refusal !== undefined)
    return { code: 'KEYSTORE_LOGIN', message: `${refusal} (${what})`, isLost: false }
  const loss = lost.get(returned)
  if (loss !== undefined) {
    const message = `cannot reach the token: ${loss}; plug it in and try again (${what})`
    return { code: 'KEYSTORE_PLACE', message, isLost: true }
  }
  const message = `the token refused the request; look up the value in the manufacturer's manual (${what})`
  return { code: 'KEYSTORE_REFUSED', message, isLost: false }
}
