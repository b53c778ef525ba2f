// Finds a token among the slots of a module and logs in.

import { utf8Decode } from '@myelin/base'
import { KeystoreError } from '../errors.ts'
import { mechanismsMax, slotsMax } from '../limits.ts'
import { type Cryptoki, CryptokiFault } from './cryptoki.ts'

export interface TokenChoice {
  readonly modulePath: string
  /** Undefined if there has to be exactly one token. */
  readonly tokenLabel: string | undefined
  /**
   * Whether no other part of this process uses the module, so that it may be restarted. SoftHSM and
   * others only look for new tokens when they start.
   */
  readonly isAlone: boolean
}

// pkcs11t.h.
const rwSession = 0x2 | 0x4
const user = 1
/** CK_C_INITIALIZE_ARGS with CKF_OS_LOCKING_OK, because other threads may use the module too. */
const osLocking = 2
const tokenInitialized = 0x400
const userAlreadyLoggedIn = 0x100
const alreadyInitialized = 0x191
const labelBytes = 32
const tokenInfoBytes = 256

/** Opens the slot of the selected token. Throws `KEYSTORE_PLACE`. */
export function openSlot(cryptoki: Cryptoki, choice: TokenChoice): bigint {
  initialize(cryptoki)
  const slot = findSlot(cryptoki, choice)
  if (slot !== undefined) return slot
  if (choice.isAlone) {
    cryptoki.call('C_Finalize', 0n)
    initialize(cryptoki)
  }
  const again = findSlot(cryptoki, choice)
  if (again !== undefined) return again
  throw tokenMissing(cryptoki, choice)
}

export function openSession(cryptoki: Cryptoki, slot: bigint, pin: Uint8Array): bigint {
  const session = cryptoki.withMemory(64, (memory) => {
    const handle = memory.room(8)
    cryptoki.call('C_OpenSession', slot, rwSession, 0n, 0n, handle.address)
    return memory.ulongAt(handle)
  })
  try {
    logIn(cryptoki, session, pin)
    return session
  } catch (error) {
    cryptoki.call('C_CloseSession', session)
    throw error
  }
}

function initialize(cryptoki: Cryptoki): void {
  cryptoki.withMemory(64, (memory) => {
    const args = memory.room(48)
    memory.setUlong(args, 4, BigInt(osLocking))
    tolerate(alreadyInitialized, () => cryptoki.call('C_Initialize', args.address))
  })
}

function logIn(cryptoki: Cryptoki, session: bigint, pin: Uint8Array): void {
  cryptoki.withMemory(pin.length + 64, (memory) => {
    const { address, bytes } = memory.put(pin)
    // Another session of this process may have logged in, which applies to all.
    tolerate(userAlreadyLoggedIn, () => cryptoki.call('C_Login', session, user, address, bytes))
  })
}

function tolerate(returned: number, call: () => void): void {
  try {
    call()
  } catch (error) {
    if (!(error instanceof CryptokiFault) || error.returned !== returned) throw error
  }
}

export function mechanismsOf(cryptoki: Cryptoki, slot: bigint): ReadonlySet<number> {
  return cryptoki.withMemory(8 * mechanismsMax + 64, (memory) => {
    const list = memory.room(8 * mechanismsMax)
    const count = memory.putUlong(mechanismsMax)
    cryptoki.call('C_GetMechanismList', slot, list.address, count.address)
    return new Set(memory.ulongsAt(list, memory.ulongAt(count)).map(Number))
  })
}

function findSlot(cryptoki: Cryptoki, { tokenLabel }: TokenChoice): bigint | undefined {
  const tokens = tokensOf(cryptoki)
  const matching = tokens.filter(({ label }) => tokenLabel === undefined || label === tokenLabel)
  return matching.length === 1 ? matching[0]?.slot : undefined
}

function tokenMissing(cryptoki: Cryptoki, { tokenLabel }: TokenChoice): KeystoreError {
  const labels = tokensOf(cryptoki).map(({ label }) => `"${label}"`)
  const shown = labels.length === 0 ? 'none' : labels.join(', ')
  const wanted = tokenLabel === undefined ? 'exactly one token' : `one token "${tokenLabel}"`
  const message = `expected ${wanted}, but the module has ${shown}; plug the token in or correct tokenLabel`
  return new KeystoreError('KEYSTORE_PLACE', message, { kind: 'recoverable' })
}

/** Returns the initialised tokens. */
function tokensOf(cryptoki: Cryptoki): readonly { slot: bigint; label: string }[] {
  const slots = cryptoki.withMemory(8 * slotsMax + 64, (memory) => {
    const count = memory.room(8)
    // The first call requests no list, because modules only look for new tokens then (§5.5).
    cryptoki.call('C_GetSlotList', 1, 0n, count.address)
    const list = memory.room(8 * slotsMax)
    memory.setUlong(count, 0, BigInt(slotsMax))
    cryptoki.call('C_GetSlotList', 1, list.address, count.address)
    return memory.ulongsAt(list, memory.ulongAt(count))
  })
  return slots.flatMap((slot) => {
    const label = tokenLabelOf(cryptoki, slot)
    return label === undefined ? [] : [{ slot, label }]
  })
}

/** Returns undefined for a token that was not initialised. */
function tokenLabelOf(cryptoki: Cryptoki, slot: bigint): string | undefined {
  return cryptoki.withMemory(tokenInfoBytes, (memory) => {
    const info = memory.room(tokenInfoBytes)
    cryptoki.call('C_GetTokenInfo', slot, info.address)
    const isInitialized = (memory.ulongAt(info, 12) & BigInt(tokenInitialized)) !== 0n
    const label = utf8Decode(memory.bytesAt(info).subarray(0, labelBytes))
    return isInitialized ? label?.trimEnd() : undefined
  })
}
