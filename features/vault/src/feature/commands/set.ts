// myelin vault set: stores an entry.

import {
  agentOptions,
  defineCommand,
  printable,
  textOrInput,
  typedValue,
  usageError,
  valueForms,
} from '@myelin/command'
import { encodeStored } from '../../batches/value-codec.ts'
import { valueBytesMax } from '../../limits.ts'
import type { VaultMethods } from '../protocol.ts'

/** Indented JSON is much longer than what is stored of it. */
const inputBytesMax = 16 * valueBytesMax

export const vaultSet = defineCommand({
  name: 'vault set',
  summary: 'Store an entry in a vault, or delete one.',
  details: [
    'JSON is stored as such, and refused if it is broken. Anything else stays as you wrote it, also a number such as 3.10 or a long id. Input that is not UTF-8 is stored as bytes. Without a value, the entry is deleted.',
  ],
  options: {
    as: {
      kind: 'text',
      value: 'FORM',
      values: valueForms,
      describes: 'Store the value as text, json or bytes, whatever it looks like.',
    },
    ...agentOptions,
  },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    key: { describes: 'Key of the entry.' },
    value: { describes: 'Text or JSON, or "-" for the standard input.', optional: true },
  },
  examples: [
    'myelin vault set project task/1 "write the summary"',
    `myelin vault set project task/2 '{"title":"test","by":"bob"}'`,
    'myelin vault set project notes - --as text < notes.md',
  ],
  run: async (context) => {
    const { operands, options, host, output } = context
    const { vault, key, value } = operands
    const form = valueForms.find((name) => name === options.as)
    if (options.as !== form)
      throw usageError(`--as must be text, json or bytes, not "${printable(options.as ?? '')}"`)
    if (form !== undefined && value === undefined)
      throw usageError('VALUE is missing; write "-" for the standard input')
    // Until `signal` is read, Ctrl-C ends the wait for the input.
    const written = value === undefined ? undefined : await textOrInput(value, inputBytesMax)
    const encoded = written && encodeStored(typedValue(written, form))
    await using control = await host.openAgent<VaultMethods>(options)
    const params = { vault, key, isExact: true }
    if (encoded === undefined) await control.call('vault-delete', params, context.signal)
    else await control.call('vault-set', { ...params, value: encoded }, context.signal)
    output.result({ vault, key }, () => [`${encoded ? 'stored' : 'deleted'} ${printable(key)}`])
    return 0
  },
})
