// Shares by their commands: a tool server beside Streamable HTTP, a file beside scp, small
// files beside rsync, and a burst of requests through a port.

import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { skipWithoutMcpPrograms } from '@myelin/fixtures/shares/mcp-programs'
import { skipWithoutTool } from '@myelin/testkit'
import { bundlePackage } from '../../scripts/bundle.ts'
import { type Bench, type Contest, defineBench } from './harness.ts'
import { callContests } from './shares/calls.ts'
import { packageFolder } from './shares/daemons.ts'
import { fileContests } from './shares/files.ts'
import { portContests } from './shares/port.ts'
import { smallFileContests } from './shares/small-files.ts'

export const bench: Bench = defineBench({
  name: 'shares',
  summary:
    'Calls of a remote tool server, transfers of large and small files, and a forwarded port.',
  open: async ({ isQuick = false, only = '', note }) => {
    await bundlePackage(packageFolder)
    async function* contests(): AsyncGenerator<Contest> {
      const withoutScp = skipWithoutNamespaces || skipWithoutTool('sshd')
      const parts = [
        ['calls', skipWithoutMcpPrograms, () => callContests(isQuick)],
        ['files', withoutScp, () => fileContests(isQuick ? 1e9 : 5e9)],
        ['project', withoutScp || skipWithoutTool('rsync'), () => smallFileContests(isQuick, only)],
        ['port', false, () => portContests()],
      ] as const
      const named = parts.filter(([name]) => only.startsWith(name))
      for (const [, lack, open] of named.length > 0 ? named : parts)
        if (lack) note?.(lack)
        else yield* open()
    }
    return { contests: contests(), [Symbol.asyncDispose]: async () => {} }
  },
})
