// Antigravity and its command agy.

import { join } from 'node:path'
import type { CodingClient } from '../coding-client.ts'
import { settingsEdit } from '../settings-edit.ts'

export const agy: CodingClient = {
  name: 'agy',
  title: 'Antigravity',
  program: 'agy',
  reach: 'asked',
  folder: ({ home }) => join(home, '.gemini', 'config'),
  edits: (place, myelin) => [
    settingsEdit(join(agy.folder(place), 'mcp_config.json'), {
      client: 'agy',
      myelin,
      server: { path: ['mcpServers', 'myelin'] },
    }),
  ],
}
