// myelin dark invite, revoke and confirm: who may call a private dark domain.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { DarkMethods } from '../protocol.ts'

const operands = {
  name: { describes: 'Name of the domain.' },
  caller: { describes: 'A name for the caller, which only you see.' },
}

export const darkInvite = defineCommand({
  name: 'dark invite',
  summary: 'Print the address of a private onion service for one caller.',
  details: [
    'The address contains a key. Give it to this caller only, over a channel that others cannot read.',
  ],
  options: { ...agentOptions },
  operands,
  examples: ['myelin dark invite office bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openDaemon<DarkMethods>(options)
    const invited = await control.call('dark-invite', { ...operands }, signal)
    output.result(invited, () => [invited.address])
    return 0
  },
})

export const darkRevoke = defineCommand({
  name: 'dark revoke',
  summary: 'Revoke the key of one caller of a private onion service.',
  options: { ...agentOptions },
  operands,
  examples: ['myelin dark revoke office bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openDaemon<DarkMethods>(options)
    const domain = await control.call('dark-revoke', { ...operands }, signal)
    const [caller, name] = [printable(operands.caller), printable(operands.name)]
    output.result(domain, () => [`${caller} cannot call ${name} any more`])
    return 0
  },
})

export const darkConfirm = defineCommand({
  name: 'dark confirm',
  summary: 'Let callers of a restored onion service in again.',
  details: [
    'A restore holds back the keys of all callers, because some may have been revoked after the backup. Confirm the others. "myelin dark revoke" drops a key for good.',
  ],
  options: { ...agentOptions },
  operands: {
    name: operands.name,
    caller: { describes: 'The caller; without it, all that are held back.', optional: true },
  },
  examples: ['myelin dark confirm office bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<DarkMethods>(options)
    const now = await control.call('dark-confirm', { ...operands }, signal)
    const list = (names: readonly string[]) => printable(names.join(', ')) || 'nobody'
    output.result(now, () => [`may call: ${list(now.callers)}`, `held back: ${list(now.held)}`])
    return 0
  },
})
