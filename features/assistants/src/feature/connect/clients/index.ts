import type { CodingClient } from '../coding-client.ts'
import { agy } from './agy.ts'
import { claude } from './claude.ts'
import { codex } from './codex.ts'
import { copilot } from './copilot.ts'
import { cursor } from './cursor.ts'
import { gemini } from './gemini.ts'
import { opencode } from './opencode.ts'

/** The clients that "myelin connect" knows. */
export const codingClients: readonly CodingClient[] = [
  claude,
  codex,
  copilot,
  opencode,
  cursor,
  gemini,
  agy,
]
