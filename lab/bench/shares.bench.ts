// Shares by their commands: a tool server beside Streamable HTTP, and a file beside scp.

import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { skipWithoutMcpPrograms } from '@myelin/fixtures/shares/mcp-programs'
import { skipWithoutTool } from '@myelin/testkit'
import { bundlePackage } from '../../scripts/bundle.ts'
import { type Bench, type Contest, defineBench } from './harness.ts'
import { callContests } from './shares/calls.ts'
import { packageFolder } from './shares/daemons.ts'
import { fileContests } from './shares/files.ts'

export const bench: Bench = defineBench({
  name: 'shares',
  summary: 'Calls of a remote tool server, and the transfer of a large file.',
  open: async ({ isQuick = false, only = '', note }) => {
    await bundlePackage(packageFolder)
    async function* contests(): AsyncGenerator<Contest> {
      const withoutScp = skipWithoutNamespaces || skipWithoutTool('sshd')
      if (skipWithoutMcpPrograms) note?.(skipWithoutMcpPrograms)
      else if (!only.startsWith('files')) yield* callContests(isQuick)
      if (withoutScp) note?.(withoutScp)
      else if (!only.startsWith('calls')) yield* fileContests(isQuick ? 1e9 : 5e9)
    }
    return { contests: contests(), [Symbol.asyncDispose]: async () => {} }
  },
})
