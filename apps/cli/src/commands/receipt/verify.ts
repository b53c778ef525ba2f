// myelin receipt verify: checks that a receipt is genuine. It needs no agent and no network.

import { readFile } from 'node:fs/promises'
import { base64urlDecode } from '@myelin/base'
import { copiedText, defineCommand, usageError } from '@myelin/command'

const receiptTextBytesMax = 16_384

export const receiptVerify = defineCommand({
  name: 'receipt verify',
  summary: 'Check a signed receipt, offline.',
  details: [
    'RECEIPT is the output of "myelin send --receipt …". The exit code is 0 if the receipt is genuine, and 1 if it is forged, incomplete or for another mail.',
  ],
  options: {
    level: {
      kind: 'text',
      value: 'LEVEL',
      values: ['sent', 'stored', 'delivered', 'read'],
      describes: 'Require that the mail was at least sent, stored, delivered or read.',
    },
    id: {
      kind: 'text',
      value: 'ID',
      describes: 'Require that the receipt is for the mail with this id.',
    },
    type: { kind: 'text', value: 'TYPE', describes: 'Require this message type. Needs --payload.' },
    payload: {
      kind: 'text',
      value: 'FILE',
      describes: 'Require the content of this file. Needs --type.',
    },
    keeper: {
      kind: 'text',
      value: 'AGENT',
      repeats: true,
      describes: 'Id of a relay whose receipts for "stored" are accepted too.',
    },
  },
  operands: { receipt: { describes: 'The receipt, or - for the standard input.' } },
  examples: ['myelin receipt verify gUk3…', 'myelin receipt verify - --level read < receipt'],
  run: async ({ operands, options, output }) => {
    const { readAgentId } = await import('@myelin/identity')
    const { receiptLevels, verifyReceipt } = await import('@myelin/mail')
    const text = await copiedText(operands.receipt, receiptTextBytesMax)
    const bytes = base64urlDecode(text.replace(/\s/g, ''))
    if (bytes === undefined) throw usageError('the receipt is not base64url; copy all of it')
    const level = receiptLevels.find((name) => name === options.level)
    if (options.level !== undefined && level === undefined)
      throw usageError(`unknown --level; use one of ${receiptLevels.slice(1, 5).join(', ')}`)
    if ((options.type === undefined) !== (options.payload === undefined))
      throw usageError('--type and --payload only work together; give both')
    const keepers = options.keeper.map((name) => {
      const agent = readAgentId(name)
      if (agent?.ok) return agent.value
      throw usageError('--keeper must be an agent id, such as 12D3KooW…')
    })
    const payload = options.payload === undefined ? undefined : await readFile(options.payload)
    const content = payload && { type: options.type ?? '', payload }
    const mail = { ...(options.id && { id: options.id }), ...(content && { content }) }
    const verified = verifyReceipt(bytes, { mail, keepers, ...(level && { level }) })
    if (!verified.ok) {
      output.result({ isGenuine: false, fault: verified.fault }, () => [
        `refused: ${verified.fault}`,
      ])
      return 1
    }
    const { level: says, id, from, to, signer, atMs, reason } = verified.value
    const at = new Date(atMs).toISOString()
    output.result({ isGenuine: true, level: says, id, from, to, signer, at, reason }, () => [
      `genuine: ${signer} says that mail ${id} is ${says}${reason === 'none' ? '' : ` (${reason})`}`,
      `from ${from} to ${to}, ${at}`,
    ])
    return 0
  },
})
