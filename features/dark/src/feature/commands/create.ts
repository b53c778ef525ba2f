// myelin dark create: creates a dark domain.

import { shellWord } from '@myelin/base'
import { agentOptions, defineCommand, printable, printableReason } from '@myelin/command'
import type { DarkMethods } from '../protocol.ts'

export const darkCreate = defineCommand({
  name: 'dark create',
  summary: 'Create an onion service (dark domain), whose location stays hidden.',
  details: [
    'The domain has a home of its own, which the command prints. Name it with --home to use the domain as any other agent: to share a port, to listen, or to read its inbox. Its settings are in myelin.toml in that home. It opens again whenever this agent runs.',
    'With --private, only those can call it for whom you create a name with "myelin dark invite".',
  ],
  options: {
    private: { kind: 'flag', describes: 'Let only callers in that have a key.' },
    ...agentOptions,
  },
  operands: { name: { describes: 'Name of the domain. Callers see it, too.' } },
  examples: ['myelin dark create shop', 'myelin dark create office --private'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openDaemon<DarkMethods>(options)
    const params = { name: operands.name, ...(options.private && { isPrivate: true }) }
    const created = await output.waiting(
      control.call('dark-create', params, signal),
      'looking for agents through which others can call',
    )
    const name = printable(created.name)
    output.result(created, function* () {
      yield created.address
      if (created.points === 0)
        yield `nobody can call it yet: ${printableReason(created.fault ?? 'that takes at least three other members of the mesh')}`
      if (created.anonymity !== undefined)
        yield `${created.anonymity.isEnough ? '' : 'warning: '}${created.anonymity.says}`
      if (created.isPrivate) yield `let a caller in with: myelin dark invite ${name} CALLER`
      if (created.home === undefined) return
      const home = `--home ${shellWord(created.home)}`
      yield `serve a port with: myelin port share web 8080 --role guest --store ${home}`
      yield `see what arrives with: myelin listen ${home}`
    })
    return 0
  },
})
