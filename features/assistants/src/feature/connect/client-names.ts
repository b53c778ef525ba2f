// The names of the clients in clients/, for help and completion, which must not load their parsers.

export const clientNames: readonly string[] = [
  'claude',
  'codex',
  'copilot',
  'opencode',
  'cursor',
  'gemini',
  'agy',
]
