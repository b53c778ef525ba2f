// How A2A clients prove who they are: by a token, or by a certificate.

import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import { bearerOf } from '@myelin/command/owner-token'
import { ClientTokens } from '@myelin/home/client-tokens'
import { readAgentName } from '@myelin/identity'

export function callerTokens(home: string): ClientTokens {
  return new ClientTokens(join(home, 'a2a-tokens.json'), 'myelin a2a token')
}

export function callerOf(request: IncomingMessage, tokens: ClientTokens): string | undefined {
  const socket = request.socket as Partial<TLSSocket>
  const subject = socket.authorized ? socket.getPeerCertificate?.().subject : undefined
  if (typeof subject?.CN === 'string') return readAgentName(subject.CN)
  return tokens.nameOf(bearerOf(request.headers.authorization))
}
