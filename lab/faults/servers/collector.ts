// The row of the OpenTelemetry Collector, with TLS and a token. It writes spans to a file before it answers.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Cell } from './cell.ts'
import { certificateOf } from './certificates.ts'
import { frozen, killed, renewed, slow } from './common-troubles.ts'
import type { Row, Scene, Trouble, TroubleName } from './row.ts'
import { ServerProcess } from './server-process.ts'
import { login } from './troubled.ts'

export const collectorRow: Row = {
  server: 'otelcol',
  use: 'traces',
  version: ['otelcol', '--version'],
  without: { empty: 'a collector passes spans on, and has no data to lose' },
  open,
}

async function open(cell: Cell): Promise<Scene> {
  const certificate = certificateOf(cell)
  let token = login.password
  const words = (data: string) => {
    const tls = { cert_file: certificate.certificateFile, key_file: certificate.keyFile }
    const http = { endpoint: '127.0.0.1:4318', tls, auth: { authenticator: 'bearertokenauth' } }
    const settings = {
      extensions: { bearertokenauth: { token } },
      receivers: { otlp: { protocols: { http } } },
      // With rotation it appends, and has no buffer.
      exporters: { file: { path: join(data, 'spans.json'), rotation: { max_megabytes: 100 } } },
      service: {
        extensions: ['bearertokenauth'],
        pipelines: { traces: { receivers: ['otlp'], exporters: ['file'] } },
      },
    }
    writeFileSync(join(cell.folder, 'collector.json'), JSON.stringify(settings))
    return ['--config', join(cell.folder, 'collector.json')]
  }
  const server = await ServerProcess.start(cell, { program: 'otelcol', port: 4318, words })
  const url = `https://127.0.0.1:${server.publicPort}/v1/traces`
  const ask = async () => {
    const spans = [{ traceId: '1'.repeat(32), spanId: '1'.repeat(16), name: 'x'.repeat(5000) }]
    const body = JSON.stringify({ resourceSpans: [{ scopeSpans: [{ spans }] }] })
    const authorization = `Bearer ${login.password}`
    const headers = { authorization, 'content-type': 'application/json' }
    return await fetch(url, { method: 'POST', headers, body })
  }
  const setToken = (next: string) => {
    token = next
    return server.restart()
  }
  const troubles: Partial<Record<TroubleName, Trouble>> = {
    killed: killed(server),
    frozen: frozen(server),
    refusing: {
      begin: () => setToken('another'),
      isReal: async () => (await ask()).status === 401,
      end: () => setToken(login.password),
      cause: /HTTP 401/,
    },
    full: {
      begin: () => server.setDiskFull(true),
      isReal: async () => /no space left/.test(await (await ask()).text()),
      end: () => server.setDiskFull(false),
      cause: /cannot store/,
    },
    slow: slow(server),
    renewed: renewed(server, certificate),
  }

  process.env.OTEL_EXPORTER_OTLP_HEADERS = `authorization=Bearer%20${login.password}`
  const agent = await cell.agent('traced', { traces: { url } })
  return {
    named: new RegExp(`collector=127.0.0.1:${server.publicPort}`),
    trouble: troubles[cell.trouble] as Trouble,
    // The name of the queue is in that of the span.
    work: (id) => agent.jobs.submit(id),
    missing: (ids) => {
      const spans = readFileSync(join(server.data, 'spans.json'), { encoding: 'utf8', flag: 'a+' })
      return ids.filter((id) => !spans.includes(`"send ${id}"`))
    },
  }
}
