// A server whose certificate promises an OCSP answer (RFC 7633) fetches it, and who dials insists on it.

import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { MemoryKey } from '@myelin/identity'
import {
  der,
  encodeCertificate,
  encodeName,
  encodeOcspCertificateId,
  encodeOcspResponse,
  encodePem,
  extension,
  extensionOids,
  hostName,
  keyIdOf,
} from '@myelin/identity/x509'
import { createAgent } from '@myelin/node'

const [rootKey, leafKey] = [MemoryKey.generate('ecdsa-p256'), MemoryKey.generate('ecdsa-p256')]
const rootName = encodeName({ commonName: 'Example Root' })
const serialNumber = Uint8Array.of(7)
const times = { notBeforeMs: Date.now() - 3_600_000, notAfterMs: Date.now() + 3_600_000 }

/** Answers questions about the one certificate, from the moment that it is told to. */
let isAnswering = false
const asked = Promise.withResolvers<void>()
const responder = createServer(async (request, response) => {
  request.resume()
  if (!isAnswering) {
    response.writeHead(503).end()
    return
  }
  const issuer = { subject: rootName, publicKey: rootKey.publicKey }
  const certificate = encodeOcspCertificateId(issuer, serialNumber)
  const [thisUpdateMs, nextUpdateMs] = [Date.now() - 60_000, Date.now() + 3_600_000]
  const answers = [{ certificate, status: { kind: 'good' } as const }]
  const encoded = await encodeOcspResponse({ answers, thisUpdateMs, nextUpdateMs }, rootKey)
  response.writeHead(200, { 'Content-Type': 'application/ocsp-response' }).end(encoded)
  asked.resolve()
})
const folder = await mkdtemp(join(tmpdir(), 'myelin-staple-'))
before(() => new Promise<void>((resolve) => responder.listen(0, '127.0.0.1', resolve)))
after(async () => {
  responder.close()
  await rm(folder, { recursive: true })
})

async function write(name: string, text: string): Promise<string> {
  await writeFile(join(folder, name), text)
  return join(folder, name)
}

async function files() {
  const keyIds = [extension.authorityKeyId(keyIdOf(rootKey.publicKey))]
  const root = await encodeCertificate(
    {
      ...times,
      serialNumber: Uint8Array.of(1),
      publicKey: rootKey.publicKey,
      issuer: rootName,
      subject: rootName,
      extensions: [
        extension.authority(),
        extension.keyUsage(['keyCertSign']),
        extension.subjectKeyId(keyIdOf(rootKey.publicKey)),
      ],
    },
    rootKey,
  )
  const { port } = responder.address() as AddressInfo
  const leaf = await encodeCertificate(
    {
      ...times,
      serialNumber,
      publicKey: leafKey.publicKey,
      issuer: rootName,
      subject: encodeName({ commonName: '127.0.0.1' }),
      extensions: [
        ...keyIds,
        extension.subjectAltNames([hostName('127.0.0.1')]),
        extension.authorityInfoAccess({ ocspUrls: [`http://127.0.0.1:${port}/`] }),
        extension.of(extensionOids.tlsFeature, der.sequence(der.integer(5))),
      ],
    },
    rootKey,
  )
  const [rootPem, leafPem] = [root, leaf].map((one) => encodePem('CERTIFICATE', one))
  return {
    caFile: await write('root.pem', rootPem ?? ''),
    certificateFile: await write('leaf.pem', `${leafPem}${rootPem}`),
    keyFile: await write('leaf.key', leafKey.exportPem()),
  }
}

test('who dials insists on the answer that a certificate promises, and the server shows it', async () => {
  const { caFile, ...tls } = await files()
  const listen = ['/ip4/127.0.0.1/tcp/0/tls']
  await using bob = await createAgent({ tls: { caFile } })
  {
    await using silent = await createAgent({ listen, tls })
    await assert.rejects(
      bob.join(await silent.invite({ roles: ['member'] }), { roles: ['member'] }),
      {
        code: 'TRANSPORT_UNTRUSTED',
        message: /OCSP/,
      },
    )
  }
  isAnswering = true
  await using alice = await createAgent({ listen, tls })
  await asked.promise
  // The answer is on its way to her: until she has it, he is refused.
  const token = await alice.invite()
  const join = async (): Promise<string> => {
    const joined = await bob.join(token).catch((error) => error.code)
    return joined === 'TRANSPORT_UNTRUSTED' ? join() : joined
  }
  assert.equal(await join(), alice.id)
})
