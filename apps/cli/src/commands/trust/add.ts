// myelin trust add: trusts an agent, by its id.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import { openTrustControl } from '../../agent/agent-control.ts'
import { loadAgentSettings } from '../../agent/agent-home.ts'

export const trustAdd = defineCommand({
  name: 'trust add',
  summary: 'Trust an agent, or change its name or roles.',
  details: [
    'Both agents must trust each other before they can talk. If you give an address that ends in /p2p/<agent id>, it is stored, and later the name or id is enough.',
    'With the address of an onion service (….dark) and no --role, it only stores that address and a name. The service may answer you, and gets only what you address to it.',
    'If the agent is trusted already, only what you give is changed. New roles end its session and apply from the next one.',
  ],
  options: {
    name: {
      kind: 'text',
      short: 'n',
      value: 'NAME',
      describes: 'Name of the agent, for use on this machine.',
    },
    role: {
      kind: 'text',
      short: 'r',
      value: 'ROLE',
      repeats: true,
      describes: 'Its roles: peer (default), worker, approver, subscriber, member or others.',
    },
    'add-role': {
      kind: 'text',
      value: 'ROLE',
      repeats: true,
      describes: 'Role to give it beside those that it has.',
    },
    'post-quantum-key': {
      kind: 'text',
      value: 'FINGERPRINT',
      describes: 'Post-quantum key that it has to prove, or "none" to forget the pinned one.',
    },
    ...agentOptions,
  },
  operands: {
    agent: {
      describes: 'Agent id (12D3KooW…), an address that ends in it, or that of an onion service.',
    },
  },
  examples: [
    'myelin trust add 12D3KooW… --name bob',
    'myelin trust add /ip4/192.0.2.1/tcp/4001/p2p/12D3KooW… --role worker',
    'myelin trust add 12D3KooW… --add-role approver',
  ],
  run: async ({ operands, options, environment, output, signal }) => {
    const settings = await loadAgentSettings({ options, environment })
    await using control = await openTrustControl(settings)
    const postQuantumKey = options['post-quantum-key']
    const params = {
      ...(postQuantumKey !== undefined && { postQuantumKey }),
      agent: operands.agent,
      ...(options.name !== undefined && { name: options.name }),
      ...(options.role.length > 0 && { roles: [...options.role] }),
      ...(options['add-role'].length > 0 && { addedRoles: [...options['add-role']] }),
    }
    const { agent, name, roles, source, postQuantum } = await control.call(
      'trust-add',
      params,
      signal,
    )
    output.result({ agent, name, roles, source, postQuantum }, () => [
      `${name === undefined ? '' : `${printable(name)} `}${agent} is trusted as ${roles.join(', ')}`,
      ...(postQuantum ? [`it has to prove the post-quantum key ${postQuantum.key}`] : []),
    ])
    return 0
  },
})
