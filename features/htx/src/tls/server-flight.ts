// Checks the encrypted messages of a server against the ClientHello that they answer (RFC 8446 §4.2 to §4.4).

import { err, latin1Decode, ok, type Result } from '@myelin/base'
import type { TlsFault } from './faults.ts'
import { isOffered, protocolsOf } from './hello/amend-hello.ts'
import type { ClientHello } from './hello/client-hello.ts'
import { checkExtensions, type Place } from './messages/extension-rules.ts'
import { extensionTypes } from './messages/handshake-types.ts'
import {
  type CertificateMessage,
  certificateMessageOf,
  decodeCertificateEntries,
  decodeCertificateRequest,
  decodeEncryptedExtensions,
  decodeProtocol,
} from './messages/server-messages.ts'

export interface ServerParameters {
  readonly protocol: string | undefined
  /** The number under which the server knows ALPS, if it does. */
  readonly settingsType: number | undefined
  readonly echConfigs: Uint8Array | undefined
}

const settingsTypes = [extensionTypes.earlyApplicationSettings, extensionTypes.applicationSettings]

/** EncryptedExtensions (§4.3.1). */
export function readParameters(
  offered: ClientHello,
  body: Uint8Array,
): Result<ServerParameters, TlsFault> {
  const extensions = decodeEncryptedExtensions(body)
  if (extensions === undefined) return err('message_malformed')
  const fault = checkAnswers(offered, 'encrypted', extensions)
  if (fault !== undefined) return err(fault)
  const chosen = extensions.get(extensionTypes.protocols)
  const name = chosen && decodeProtocol(chosen)
  const protocol = name && latin1Decode(name)
  if (protocol !== undefined && !protocolsOf(offered).includes(protocol))
    return err('choice_not_offered')
  const settingsType = settingsTypes.find((type) => extensions.has(type))
  const echConfigs = extensions.get(extensionTypes.encryptedClientHello)
  return ok({ protocol, settingsType, echConfigs })
}

/** CertificateRequest (§4.3.2). Its extensions need no offer, and only a later request has a context. */
export function checkRequest(body: Uint8Array): TlsFault | undefined {
  const request = decodeCertificateRequest(body)
  if (request === undefined) return 'message_malformed'
  if (request.context.length > 0) return 'field_invalid'
  if (!request.extensions.has(extensionTypes.signatureAlgorithms)) return 'extension_missing'
  return checkExtensions('request', request.extensions)
}

/** Certificate (§4.4.2). */
export function readChain(
  offered: ClientHello,
  body: Uint8Array,
): Result<CertificateMessage, TlsFault> {
  const entries = decodeCertificateEntries(body)
  if (entries === undefined) return err('message_malformed')
  const shown = certificateMessageOf(entries)
  if (shown === undefined) return err('certificate_malformed')
  for (const { extensions } of entries) {
    const fault = checkAnswers(offered, 'certificate', extensions)
    if (fault !== undefined) return err(fault)
  }
  return ok(shown)
}

function checkAnswers(
  offered: ClientHello,
  place: Place,
  extensions: ReadonlyMap<number, Uint8Array>,
): TlsFault | undefined {
  const isWanted = [...extensions.keys()].every((type) => isOffered(offered, type))
  return isWanted ? checkExtensions(place, extensions) : 'extension_not_offered'
}
