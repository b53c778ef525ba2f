// MCP for one assistant on the connection of `myelin mcp`.

import { addAbortListener } from 'node:events'
import type { Duplex } from 'node:stream'
import { LineReader, packetPayloadBytesMax } from '@myelin/base'
import { type AssistantLinesParts, serveAssistantLines } from './assistant-lines.ts'

export function serveAssistantSocket(
  socket: Duplex,
  parts: Omit<AssistantLinesParts, 'write'>,
): void {
  // A client that does not read its answers can ask again only after it has read them.
  const write = (line: string): void => {
    if (socket.writable && !socket.write(`${line}\n`)) socket.pause()
  }
  const server = serveAssistantLines({ ...parts, write })
  const lines = new LineReader(packetPayloadBytesMax)
  socket
    .on('data', (chunk: Uint8Array) => {
      if (!lines.push(chunk, server.take)) socket.destroy()
    })
    .on('drain', () => socket.resume())
    .on('end', () => socket.end())
    .on('error', () => {})
  addAbortListener(parts.signal, () => void server.close().catch(() => {}))
}
