// Claude Code, from version 2.1. A hook at the end of a turn stays in the background and wakes the
// session when a letter arrives.

import { join } from 'node:path'
import type { CodingClient } from '../coding-client.ts'
import { hookGroup } from '../hook-entries.ts'
import { settingsEdit } from '../settings-edit.ts'

/** The client ends a hook after this time, in seconds. The next turn starts a new one. */
const wakeS = 24 * 3600
/** The answers of the tools of Myelin name new letters by themselves. */
const otherTools = '^(?!mcp__(plugin_)?myelin_)'

export const claude: CodingClient = {
  name: 'claude',
  title: 'Claude Code',
  program: 'claude',
  reach: 'wakes',
  folder: ({ home, environment }) => environment.CLAUDE_CONFIG_DIR || join(home, '.claude'),
  edits: (place, myelin) => {
    const { home, environment } = place
    const own = { client: 'claude', myelin }
    const brief = hookGroup({ timeout: 10 })
    return [
      settingsEdit(join(environment.CLAUDE_CONFIG_DIR || home, '.claude.json'), {
        ...own,
        server: { path: ['mcpServers', 'myelin'], defaults: { type: 'stdio' } },
      }),
      settingsEdit(join(claude.folder(place), 'settings.json'), {
        ...own,
        windowsShell: 'git-bash',
        permission: [['permissions', 'allow'], 'mcp__myelin'],
        hooks: [
          { name: 'SessionStart', event: 'session-start', element: brief },
          { name: 'UserPromptSubmit', event: 'prompt', element: brief },
          {
            name: 'PostToolUse',
            event: 'tool',
            element: (line) => ({ matcher: otherTools, ...brief(line) }),
          },
          {
            name: 'Stop',
            event: 'wake',
            element: hookGroup({ asyncRewake: true, timeout: wakeS }),
          },
        ],
      }),
    ]
  },
}
