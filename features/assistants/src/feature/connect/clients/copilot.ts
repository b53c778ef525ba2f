// GitHub Copilot CLI. Its hooks are in a file of their own.

import { join } from 'node:path'
import type { CodingClient } from '../coding-client.ts'
import { settingsEdit } from '../settings-edit.ts'

export const copilot: CodingClient = {
  name: 'copilot',
  title: 'Copilot CLI',
  program: 'copilot',
  reach: 'turn-end',
  folder: ({ home, environment }) => environment.COPILOT_HOME || join(home, '.copilot'),
  edits: (place, myelin) => {
    const folder = copilot.folder(place)
    const own = { client: 'copilot', myelin }
    const shell = process.platform === 'win32' ? 'powershell' : 'bash'
    const element = (line: string) => ({ type: 'command', [shell]: line, timeoutSec: 10 })
    return [
      settingsEdit(join(folder, 'mcp-config.json'), {
        ...own,
        server: { path: ['mcpServers', 'myelin'], defaults: { type: 'local', tools: ['*'] } },
      }),
      settingsEdit(join(folder, 'hooks', 'myelin.json'), {
        ...own,
        version: 1,
        hooks: [
          { name: 'sessionStart', event: 'session-start', element },
          { name: 'userPromptSubmitted', event: 'prompt', element },
          { name: 'postToolUse', event: 'tool', element },
          { name: 'agentStop', event: 'stop', element },
        ],
      }),
    ]
  },
}
