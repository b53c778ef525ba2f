// Tries addresses with the settings of an agent, for `myelin doctor`. No session is opened, so it
// needs no identity and uses up no join token.

import { readFileSync } from 'node:fs'
import { getCACertificates } from 'node:tls'
import { dialOptions } from '@myelin/config'
import {
  type StreamTransport,
  type TlsOptions,
  tcp,
  tls,
  transports,
  websocket,
} from '@myelin/transport'
import type { Configuration } from '../configuration/config-settings.ts'

export { httpRules } from '@myelin/config'
export { failedJoin } from '@myelin/home'

const dialTimeoutMs = 5_000

/** TCP, TLS and WebSocket. Throws if a file of the settings cannot be read. */
export function trialTransport(configuration: Configuration): StreamTransport {
  const dialling = { ...dialOptions(configuration), dialTimeoutMs }
  const secure = tlsOptionsOf(configuration)
  return transports([
    tcp(dialling),
    tls({ ...secure, ...dialling }),
    websocket({ path: configuration.websocket.path, tls: secure, ...dialling }),
  ])
}

function tlsOptionsOf({ tls: settings, certificates }: Configuration): TlsOptions {
  const { caFile, keyFile, certificateFile, systemAuthorities, pins, versionMin, suites } = settings
  const read = (file: string) => readFileSync(file, 'utf8')
  const ca = [
    ...(caFile ? [read(caFile)] : []),
    ...(systemAuthorities ? getCACertificates('system') : []),
  ].join('\n')
  // Only the agent can judge the certificates of its own authority.
  const isJudged = ca !== '' || certificates.admission === 'ignore'
  return {
    ...(ca !== '' && { ca }),
    ...(keyFile && certificateFile && { key: read(keyFile), cert: read(certificateFile) }),
    ...(pins.length > 0 && { pins }),
    rejectUnauthorized: settings.rejectUnauthorized && isJudged,
    versionMin,
    suites,
  }
}
