// Cursor, the editor and its command.

import { join } from 'node:path'
import type { CodingClient } from '../coding-client.ts'
import { settingsEdit } from '../settings-edit.ts'

export const cursor: CodingClient = {
  name: 'cursor',
  title: 'Cursor',
  program: 'cursor-agent',
  reach: 'turn-end',
  folder: ({ home }) => join(home, '.cursor'),
  edits: (place, myelin) => {
    const folder = cursor.folder(place)
    const own = { client: 'cursor', myelin }
    const element = (command: string) => ({ command })
    return [
      settingsEdit(join(folder, 'mcp.json'), {
        ...own,
        server: { path: ['mcpServers', 'myelin'] },
      }),
      settingsEdit(join(folder, 'hooks.json'), {
        ...own,
        version: 1,
        hooks: [
          { name: 'sessionStart', event: 'session-start', element },
          { name: 'beforeSubmitPrompt', event: 'prompt', element },
          { name: 'postToolUse', event: 'tool', element },
          { name: 'stop', event: 'stop', element },
        ],
      }),
    ]
  },
}
