// The libraries that examples/chat installs beside Myelin. `npm run install:servers -- --only chat-for-node` installs them.

import { join } from 'node:path'
import { toolsFolder } from '@myelin/testkit'

const folder = join(toolsFolder(), 'chat')

export const chatLibraries = {
  folder,
  modules: join(folder, 'node_modules'),
  names: ['ai', '@ai-sdk/react', 'react', 'react-dom', 'vite', 'zod'],
} as const
