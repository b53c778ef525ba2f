// Codex. Hooks run after the user has trusted them. One of them waits in the background after a turn
// and puts a message into the queue of the session, which begins a new turn.

import { join } from 'node:path'
import { agentVariables, type CodingClient } from '../coding-client.ts'
import { hookGroup } from '../hook-entries.ts'
import { settingsEdit } from '../settings-edit.ts'

const wakeS = 24 * 3600

export const codex: CodingClient = {
  name: 'codex',
  title: 'Codex',
  program: 'codex',
  reach: 'wakes',
  next: 'type /hooks in Codex once and trust the hooks of Myelin; without them, it has to look for messages',
  folder: ({ home, environment }) => environment.CODEX_HOME || join(home, '.codex'),
  edits: (place, myelin) => {
    const folder = codex.folder(place)
    const own = { client: 'codex', myelin }
    const brief = hookGroup({ timeout: 10 })
    return [
      settingsEdit(join(folder, 'config.toml'), {
        ...own,
        server: {
          path: ['mcp_servers', 'myelin'],
          omitsEmpty: true,
          // Hooks get all variables of the session, and a server only those that it names.
          defaults: { env_vars: agentVariables, startup_timeout_sec: 30 },
          permission: { default_tools_approval_mode: 'approve' },
        },
      }),
      settingsEdit(join(folder, 'hooks.json'), {
        ...own,
        hooks: [
          { name: 'SessionStart', event: 'session-start', element: brief },
          { name: 'UserPromptSubmit', event: 'prompt', element: brief },
          { name: 'PostToolUse', event: 'tool', element: brief },
          { name: 'Stop', event: 'stop', element: brief },
          { name: 'Stop', event: 'wake', element: hookGroup({ async: true, timeout: wakeS }) },
        ],
      }),
    ]
  },
}
