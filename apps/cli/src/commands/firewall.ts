// myelin firewall: prints firewall rules that match the configuration.

import { isIP } from 'node:net'
import { configurationOptions, defineCommand, usageError } from '@myelin/command'
import { namedHome } from '../agent/agent-home.ts'
import { loadEffectiveConfiguration } from '../configuration/configuration.ts'

export const firewall = defineCommand({
  name: 'firewall',
  summary: 'Print firewall rules that match the configuration.',
  details: [
    'The rules open ports 8443 and 8444 and the addresses in listen and nnp.listen, and close all other ports from 8000 to 8999. Each TCP port in listen is also opened for UDP, unless nat.punchHoles is off. A certificate authority can be reached on port 443. The command changes nothing itself: pipe the rules to nft or sh.',
    'Other traffic is not affected. With --closed all other traffic is refused in both directions, which suits containers and machines that you do not reach by SSH.',
  ],
  options: {
    format: {
      kind: 'text',
      value: 'FORMAT',
      values: ['nft', 'iptables'],
      describes: 'Output format: nft (default), or iptables for a shell script.',
    },
    ca: {
      kind: 'text',
      value: 'ADDRESS',
      repeats: true,
      describes: 'IP address of a certificate authority. May be repeated.',
    },
    closed: { kind: 'flag', describes: 'Refuse all traffic that the rules do not name.' },
    ...configurationOptions,
  },
  examples: [
    'myelin firewall | sudo nft -f -',
    'myelin firewall --format iptables --ca 192.0.2.10 | sudo sh',
  ],
  run: async ({ options, environment, output }) => {
    const { format = 'nft', ca: authorities, closed: isClosed } = options
    if (format !== 'nft' && format !== 'iptables')
      throw usageError(`unknown --format ${JSON.stringify(format)}; use nft or iptables`)
    const wrong = authorities.find((address) => isIP(address) === 0)
    if (wrong !== undefined)
      throw usageError(
        `--ca ${JSON.stringify(wrong)} is not an IP address; firewall rules cannot use host names`,
      )
    const home = await namedHome({ options: { ...options, home: undefined }, environment })
    const { value: configuration } = await loadEffectiveConfiguration({
      options,
      environment,
      home,
    })
    const { firewallRules } = await import('@myelin/node')
    const rules = firewallRules(configuration, { format, authorities, isClosed })
    output.result({ format, rules }, () => rules.trimEnd().split('\n'))
    return 0
  },
})
