// Encrypts and decrypts the messages of one epoch (RFC 9420 §6.3). A key that was used is deleted.

import { err, ok, type Result } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { createApplicationMessage } from 'ts-mls/createMessage.js'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import { encodeMlsMessage } from 'ts-mls/message.js'
import { decryptSenderData } from 'ts-mls/privateMessage.js'
import { processMessage } from 'ts-mls/processMessages.js'
import { emptyPskIndex } from 'ts-mls/pskIndex.js'
import { leafAt } from '../branches/step.ts'
import type { Epoch } from '../epochs/epoch.ts'
import { readMessage } from '../epochs/mls-message.ts'
import { memberOf, membersOf } from '../member.ts'
import { openPersonal, sealPersonal } from './personal-letter.ts'

export type MessageFault =
  | 'group_message_malformed'
  /** It is not from a member, was changed, or was already decrypted, so that its key is gone. */
  | 'group_message_invalid'

export interface Sealed {
  readonly to: readonly AgentId[]
  readonly body: Uint8Array
}

export interface Opened {
  readonly from: AgentId
  readonly plaintext: Uint8Array
  /** Authenticated, but not encrypted. */
  readonly header: Uint8Array
}

export interface Unsealed {
  readonly plaintext: Uint8Array
  readonly header?: Uint8Array | undefined
  readonly readers?: ReadonlySet<AgentId> | undefined
}

/** Encrypts for the other members of the epoch, or for those of them that are among `readers`. */
export async function sealLetter(
  epoch: Epoch,
  letter: Unsealed,
  suite: CiphersuiteImpl,
): Promise<Sealed[]> {
  const { plaintext, header, readers } = letter
  const { state } = epoch
  const others = [...membersOf(state.ratchetTree)].filter(
    ([leaf]) => leaf !== state.privatePath.leafIndex,
  )
  const entitled = others.filter(([, { agent }]) => readers?.has(agent) ?? true)
  if (entitled.length === others.length)
    return [{ to: others.map(([, { agent }]) => agent), body: await seal(epoch, letter, suite) }]
  const sealed: Sealed[] = []
  for (const [leaf, { agent }] of entitled) {
    const reader = leafAt(state.ratchetTree, leaf)
    // A member whose leaf holds no usable key gets nothing.
    const personal =
      reader && (await sealPersonal(plaintext, { reader, state }, suite).catch(() => {}))
    if (personal)
      sealed.push({ to: [agent], body: await seal(epoch, { plaintext: personal, header }, suite) })
  }
  return sealed
}

async function seal(
  epoch: Epoch,
  { plaintext, header }: Unsealed,
  suite: CiphersuiteImpl,
): Promise<Uint8Array> {
  const made = await createApplicationMessage(epoch.state, plaintext, suite, header?.slice())
  epoch.state = made.newState
  for (const secret of made.consumed) wipe(secret)
  const { privateMessage } = made
  return encodeMlsMessage({ version: 'mls10', wireformat: 'mls_private_message', privateMessage })
}

export async function openLetter(
  epoch: Epoch,
  sealed: Uint8Array,
  suite: CiphersuiteImpl,
): Promise<Result<Opened, MessageFault>> {
  const message = readMessage(sealed)
  if (message?.wireformat !== 'mls_private_message') return err('group_message_malformed')
  const { privateMessage } = message
  if (privateMessage.contentType !== 'application') return err('group_message_malformed')
  const { state } = epoch
  try {
    const sender = await decryptSenderData(
      privateMessage,
      state.keySchedule.senderDataSecret,
      suite,
    )
    const opened = await processMessage(message, state, emptyPskIndex, () => 'reject', suite)
    const leaf = sender && leafAt(state.ratchetTree, sender.leafIndex)
    if (opened.kind !== 'applicationMessage' || leaf === undefined)
      return err('group_message_invalid')
    const plaintext = await openPersonal(opened.message, state, suite)
    epoch.state = opened.newState
    for (const secret of opened.consumed) wipe(secret)
    return ok({ from: memberOf(leaf).agent, plaintext, header: privateMessage.authenticatedData })
  } catch {
    return err('group_message_invalid')
  }
}
