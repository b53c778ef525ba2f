// Gemini CLI. Its hooks count time in milliseconds.

import { join } from 'node:path'
import type { CodingClient } from '../coding-client.ts'
import { hookGroup } from '../hook-entries.ts'
import { settingsEdit } from '../settings-edit.ts'

export const gemini: CodingClient = {
  name: 'gemini',
  title: 'Gemini CLI',
  program: 'gemini',
  reach: 'turn-end',
  folder: ({ home, environment }) => join(environment.GEMINI_CLI_HOME || home, '.gemini'),
  edits: (place, myelin) => {
    const element = hookGroup({ timeout: 10_000 })
    return [
      settingsEdit(join(gemini.folder(place), 'settings.json'), {
        client: 'gemini',
        myelin,
        server: { path: ['mcpServers', 'myelin'], permission: { trust: true } },
        hooks: [
          { name: 'SessionStart', event: 'session-start', element },
          { name: 'BeforeAgent', event: 'prompt', element },
          { name: 'AfterTool', event: 'tool', element },
          { name: 'AfterAgent', event: 'stop', element },
        ],
      }),
    ]
  },
  // Version 0.1 did not know of GEMINI_CLI_HOME.
  formerEdits: ({ home }, myelin) => gemini.edits({ home, environment: {} }, myelin),
}
