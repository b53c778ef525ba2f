// myelin htx ticket: the keys with which others make tickets for an agent behind a web site.

import { readDuration } from '@myelin/base'
import {
  agentOptions,
  defineCommand,
  durationOption,
  numberOption,
  type Output,
  printable,
  usageError,
} from '@myelin/command'
import type { HtxKey } from '../htx-keys.ts'
import type { HtxMethods } from '../protocol.ts'

const timeMsMax = 3650 * 86_400_000
const workBitsMax = 28
/** The options that belong to another one. */
const needs = { lifetime: 'issue', work: 'issue', grace: 'rotate' } as const

export const htxTicket = defineCommand({
  name: 'htx ticket',
  summary: 'Issue or rotate the keys for HTTPS camouflage (HTX).',
  details: [
    'The address of such an agent ends in a code with a key. Callers make a ticket from it for each connection, and everyone without one sees only the site.',
    "The first key is the agent's own, which its invitations and its record contain. A key with a name is for one caller or for a public list. Changes apply to new connections at once.",
  ],
  options: {
    issue: {
      kind: 'text',
      value: 'NAME',
      describes: 'Make a key with this name, and print its addresses.',
    },
    lifetime: {
      kind: 'text',
      value: 'TIME',
      describes: 'How long that key works: 12h, 30d (default: until you revoke it).',
    },
    work: {
      kind: 'text',
      value: 'BITS',
      describes: 'Make each ticket for that key cost 2^BITS hashes; use 22 for a public address.',
    },
    rotate: {
      kind: 'flag',
      describes: 'Give the agent a new key of its own, and print its addresses.',
    },
    grace: {
      kind: 'text',
      value: 'TIME',
      describes: 'How long the old key still works: 0s, 12h (default 7d).',
    },
    revoke: { kind: 'text', value: 'NAME', describes: 'Take back the key with this name or id.' },
    confirm: {
      kind: 'text',
      value: 'NAME',
      describes: 'After a restore, make the key with this name valid again; also own, or all.',
    },
    ...agentOptions,
  },
  examples: [
    'myelin htx ticket',
    'myelin htx ticket --issue bob --lifetime 30d',
    'myelin htx ticket --rotate --grace 1d',
  ],
  run: async ({ options, host, output, signal }) => {
    const { issue, rotate, revoke, confirm, grace } = options
    if ([issue !== undefined, rotate, revoke !== undefined].filter(Boolean).length > 1)
      throw usageError('use only one of --issue, --rotate and --revoke')
    if (confirm !== undefined && (issue !== undefined || rotate || revoke !== undefined))
      throw usageError('use --confirm without --issue, --rotate and --revoke')
    for (const [name, other] of Object.entries(needs))
      if (options[name as keyof typeof needs] !== undefined && !options[other])
        throw usageError(`--${name} belongs to --${other}; add that`)
    const lifetimeMs = durationOption('lifetime', options.lifetime, timeMsMax)
    const graceMs = readDuration(grace ?? '') === 0 ? 0 : durationOption('grace', grace, timeMsMax)
    const workBits = numberOption('work', options.work, { min: 0, max: workBitsMax })
    await using control = await host.openAgent<HtxMethods>(options)
    if (issue !== undefined)
      showKey(
        output,
        await control.call('htx-issue', { name: issue, lifetimeMs, workBits }, signal),
      )
    else if (rotate) showKey(output, await control.call('htx-rotate', { graceMs }, signal))
    else if (revoke !== undefined) {
      const key = await control.call('htx-revoke', { name: revoke }, signal)
      output.result(key, () => [`revoked ${printable(key.name ?? key.id)}`])
    } else if (confirm !== undefined) {
      const now = await control.call('htx-confirm', { name: confirm }, signal)
      output.result(now, () => [`keys that are valid again: ${now.keys.length}`])
    } else {
      const found = await control.call('htx-keys', {}, signal)
      const head = ['ID', 'FOR', 'UNTIL', 'WORK', 'CODE']
      output.result(found, () => output.table([head, ...found.keys.map(rowOf)]))
      if (found.held !== undefined && !output.isJson)
        output.note(`held back until you --confirm them: ${printable(found.held.join(', '))}`)
    }
    return 0
  },
})

function showKey(output: Output, key: HtxKey): void {
  const isListening = key.addresses.length > 0
  output.result(key, () => (isListening ? key.addresses : [key.code]))
  if (!isListening && !output.isJson)
    output.note(
      'the agent listens behind no site now, so this is only the code; it follows /htx/ in an address',
    )
}

function rowOf({ id, name, expiresMs, workBits, code }: HtxKey, place: number): string[] {
  const until = expiresMs === undefined ? '-' : new Date(expiresMs).toISOString()
  const holder = name ?? (place === 0 ? '(own)' : '(own, replaced)')
  return [id, printable(holder), until, workBits > 0 ? `${workBits} bits` : '-', code]
}
