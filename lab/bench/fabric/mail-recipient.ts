// An agent that takes mail in a process of its own, as most do: `mail-recipient.ts HOME ADDRESS`. It tells its parent how to
// join it, and ends with it.

import { createAgent } from '@myelin/node'

const [, , home = '', address = ''] = process.argv
const agent = await createAgent({ name: 'recipient', home, listen: [address] })
agent.handle('data', () => {})
process.on('disconnect', () => void agent.close({ drainMs: 0 }).then(() => process.exit(0)))
process.send?.(await agent.invite({ roles: ['member'] }))
