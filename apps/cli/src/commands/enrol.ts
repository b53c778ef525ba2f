// myelin enrol: gets a certificate for this agent from an authority.

import {
  agentOptions,
  copiedText,
  defineCommand,
  printable,
  timeoutOf,
  timeoutOption,
} from '@myelin/command'
import { openAgentControl } from '../agent/agent-control.ts'
import { loadAgentSettings } from '../agent/agent-home.ts'

const tokenBytesMax = 8192

export const enrol = defineCommand({
  name: 'enrol',
  summary: 'Get a certificate with a token of "myelin ca token".',
  details: [
    'The agent then shows the certificate to every peer, renews it itself, and refuses peers whose certificate from that authority is revoked or has expired.',
    'The setting certificates.admission decides whether a certificate admits a peer, and whether every peer needs one.',
    'Other users of this machine can see a token on the command line, so prefer - and the standard input.',
  ],
  options: { ...timeoutOption, ...agentOptions },
  operands: { token: { describes: 'The token, or - for the standard input.' } },
  examples: ['myelin enrol - < token.txt', 'myelin enrol myelin-ca-AcP…'],
  run: async ({ operands, options, environment, output, signal }) => {
    const timeoutMs = timeoutOf(options)
    const settings = await loadAgentSettings({ options, environment })
    const token = (await copiedText(operands.token, tokenBytesMax)).trim()
    await using control = await openAgentControl(settings)
    const params = { token, ...(timeoutMs && { timeoutMs }) }
    const certificate = await output.waiting(
      control.call('enrol', params, signal),
      'waiting for the authority; press Ctrl-C to give up',
    )
    const { subject, issuer, capabilities, expiresMs } = certificate
    const ends = new Date(expiresMs).toISOString()
    output.result({ subject, issuer, capabilities, expires: ends }, function* () {
      yield `has a certificate as ${printable(subject)} from ${printable(issuer)} until ${ends}`
      yield `capabilities: ${capabilities.join(', ') || 'none'}`
    })
    return 0
  },
})
