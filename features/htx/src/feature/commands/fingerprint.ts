// myelin fingerprint: shows by what others recognise a TLS client, and learns it from a browser.

import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import type { Output } from '@myelin/command'
import { CliError, defineCommand, usageError } from '@myelin/command'
import type { ClientHello } from '../../tls/hello/client-hello.ts'
import type { HelloTemplate } from '../../tls/hello/template.ts'

/** Browsers open more than one connection to a site that hangs up. */
const visitsWanted = 2
const visitMs = 5_000

export const fingerprint = defineCommand({
  name: 'fingerprint',
  summary: 'Show the TLS fingerprint of a browser, from its ClientHello.',
  details: [
    'FILE holds the record that a program sent first, as Wireshark exports its bytes. Without it, the command waits for your browser, which you point to the address that it prints.',
    'With --template, it prints a template for the setting htx.templateFile, so that connections of your agent to web sites begin like those of this browser.',
  ],
  options: {
    template: {
      kind: 'text',
      value: 'VERSION',
      describes: 'Print a template for this version of the browser, such as 156.0.8078.79.',
    },
  },
  operands: {
    file: { optional: true, repeats: true, describes: 'Captured messages of one browser.' },
  },
  examples: [
    'myelin fingerprint hello.bin',
    'myelin fingerprint --template 156.0.8078.79 > browser.json',
  ],
  run: async ({ operands, options, output, signal }) => {
    const tls = await import('../../tls/index.ts')
    const records =
      operands.file.length > 0
        ? operands.file.map((path) => readFile(path))
        : visitors(output, signal)
    const hellos: ClientHello[] = []
    for await (const record of records) {
      const hello = tls.decodeClientHello(new Uint8Array(record))
      if (!hello.ok) throw new CliError('CLI_INPUT', 'this is no ClientHello; export all its bytes')
      hellos.push(hello.value)
    }
    const [first] = hellos as [ClientHello]
    if (options.template !== undefined) {
      const version = tls.parseChromeVersion(options.template)
      if (version === undefined)
        throw usageError('--template needs the version of the browser, such as 156.0.8078.79')
      const made = tls.templateOf(hellos, version)
      if (!made.ok)
        throw new CliError('CLI_INPUT', `this browser cannot be imitated (${made.fault})`)
      const text = tls.encodeTemplate(made.value)
      output.result(JSON.parse(text), () => [text.trimEnd()])
      return 0
    }
    const found = tls.fingerprintOf(first)
    const known = tls.chromiumTemplates.filter((template) => tls.isLike(first, template))
    const resembles = known.map(nameOf)
    output.result({ ...found, resembles }, () => [
      `JA4   ${found.ja4}`,
      `JA3   ${found.ja3}`,
      resembles.length > 0 ? `like  ${resembles.join(', ')}` : 'like no browser that is known here',
    ])
    return 0
  },
})

function nameOf({ version }: HelloTemplate): string {
  return `chromium-${version.major}`
}

/** Returns undefined if the visitor does not speak TLS. Ends the connection. */
async function firstRecord(socket: Socket): Promise<Uint8Array | undefined> {
  let bytes = Buffer.alloc(0)
  for await (const chunk of socket.setTimeout(visitMs, () => socket.destroy())) {
    bytes = Buffer.concat([bytes, chunk])
    if (bytes[0] !== 22) return undefined
    if (bytes.length >= 5 && bytes.length >= 5 + bytes.readUInt16BE(3)) return bytes
  }
  return undefined
}

async function* visitors(output: Output, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const server = createServer()
  server.listen(0, '127.0.0.1')
  try {
    await once(server, 'listening', { signal })
    const { port } = server.address() as AddressInfo
    output.note(`open https://localhost:${port}/ in your browser; it will show an error`)
    for (let count = 0; count < visitsWanted; ) {
      const [socket] = await once(server, 'connection', { signal })
      const record = await firstRecord(socket)
      if (record === undefined) continue
      count += 1
      yield record
    }
  } finally {
    server.close()
  }
}
