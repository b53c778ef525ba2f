import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes, hexDecode, hexEncode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { extension, make, usage } from '@myelin/fixtures/certificates/certificate-maker'
import { verifies } from '@myelin/testkit'
import { AgentKeys } from '../src/agent-key.ts'
import { der } from '../src/der/der-writer.ts'
import { myelinOids } from '../src/der/oids.ts'
import { decodePemChain, encodePem } from '../src/der/pem.ts'
import { agentOf, encodeAgentBinding } from '../src/x509/certificate/agent-binding.ts'
import { capabilitiesOf, encodeCapabilities } from '../src/x509/certificate/capability-extension.ts'
import { type Certificate, decodeCertificate } from '../src/x509/certificate/certificate.ts'
import { attributeOf, nameText } from '../src/x509/certificate/distinguished-name.ts'

// openssl req -x509 of OpenSSL 3.0.19 with the extensions that the first test names.
const pem = `-----BEGIN CERTIFICATE-----
MIIDQDCCAuagAwIBAgIFEjRWeJAwCgYIKoZIzj0EAwIwNDELMAkGA1UEBhMCREUx
FTATBgNVBAoMDEV4YW1wbGUgTGFiczEOMAwGA1UEAwwFbGFiLTcwHhcNMjYxMjE3
MTgyMDMxWhcNMzYxMjE0MTgyMDMxWjA0MQswCQYDVQQGEwJERTEVMBMGA1UECgwM
RXhhbXBsZSBMYWJzMQ4wDAYDVQQDDAVsYWItNzBZMBMGByqGSM49AgEGCCqGSM49
AwEHA0IABDAAVymKKNhSopy+BteP3mpGGC4LGYCeLqcBHlrpNcjfqDZCApFQPMye
XdRLHF5ThrtunHHnsTOdl68cFYLhlR6jggHjMIIB3zAMBgNVHRMBAf8EAjAAMA4G
A1UdDwEB/wQEAwIHgDAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYBBQUHAwEwgYsG
A1UdEQSBgzCBgIINbGFiLTcuZXhhbXBsZYYgc3BpZmZlOi8vZXhhbXBsZS5vcmcv
YWdlbnQvbGFiLTeHBAoBAgOBD2xhYkBleGFtcGxlLm9yZ6Q2MDQxCzAJBgNVBAYT
AkRFMRUwEwYDVQQKDAxFeGFtcGxlIExhYnMxDjAMBgNVBAMMBWxhYi03MB0GA1Ud
DgQWBBT7M38AYLaVj8sWwakXWx8VGscLojAfBgNVHSMEGDAWgBT7M38AYLaVj8sW
wakXWx8VGscLojArBgNVHR8EJDAiMCCgHqAchhpodHRwOi8vY2EuZXhhbXBsZS9y
b290LmNybDBaBggrBgEFBQcBAQROMEwwIgYIKwYBBQUHMAGGFmh0dHA6Ly9jYS5l
eGFtcGxlL29jc3AwJgYIKwYBBQUHMAKGGmh0dHA6Ly9jYS5leGFtcGxlL3Jvb3Qu
Y2VyMBAGA1UdIAQJMAcwBQYDKgMEMCQGA1UdHgQdMBugCzAJggdleGFtcGxloQww
CocICgAAAP8AAAAwEQYJKwYBBAGGjR8BBAQAAABnMAoGCCqGSM49BAMCA0gAMEUC
IQDFHRvf1CMU0erJAm4U6bad505SuvAPcOTMsto+TrMBbgIgaa/u6yWkoQRsMDpc
twY62MlwKJOqUPknaE+X7ju/eSw=
-----END CERTIFICATE-----
`

function decoded(bytes: Uint8Array): Certificate {
  const certificate = decodeCertificate(bytes)
  assert.ok(certificate.ok, certificate.ok ? '' : certificate.fault)
  return certificate.value
}

function sample(): Uint8Array {
  const chain = decodePemChain(pem)
  assert.ok(chain.ok)
  assert.equal(chain.value.length, 1)
  return chain.value[0] as Uint8Array
}

test('a certificate of OpenSSL is read as `openssl x509 -text` prints it', () => {
  const certificate = decoded(sample())
  assert.equal(certificate.version, 3)
  assert.equal(hexEncode(certificate.serialNumber), '1234567890')
  assert.equal(nameText(certificate.subject), 'CN=lab-7,O=Example Labs,C=DE')
  assert.equal(attributeOf(certificate.issuer, 'organization'), 'Example Labs')
  assert.equal(certificate.notBeforeMs, Date.UTC(2026, 11, 17, 18, 20, 31))
  assert.equal(certificate.notAfterMs, Date.UTC(2036, 11, 14, 18, 20, 31))
  assert.equal(certificate.keyAlgorithm.oid, '1.2.840.10045.2.1')
  assert.equal(certificate.signatureAlgorithm.oid, '1.2.840.10045.4.3.2')
  assert.deepEqual(certificate.basicConstraints, { isAuthority: false, pathLength: undefined })
  assert.deepEqual(certificate.keyUsage, ['digitalSignature'])
  assert.deepEqual(certificate.extendedKeyUsage, ['1.3.6.1.5.5.7.3.2', '1.3.6.1.5.5.7.3.1'])
  const names = certificate.subjectAltNames ?? []
  assert.deepEqual(names.slice(0, 4), [
    { kind: 'dns', value: 'lab-7.example' },
    { kind: 'uri', value: 'spiffe://example.org/agent/lab-7' },
    { kind: 'ip', value: Uint8Array.of(10, 1, 2, 3) },
    { kind: 'email', value: 'lab@example.org' },
  ])
  assert.ok(names[4]?.kind === 'directory' && names[4].value.key === certificate.subject.key)
  const keyId = 'fb337f0060b6958fcb16c1a9175b1f151ac70ba2'
  assert.equal(hexEncode(certificate.subjectKeyId ?? new Uint8Array()), keyId)
  assert.equal(hexEncode(certificate.authorityKeyId?.keyId ?? new Uint8Array()), keyId)
  assert.deepEqual(certificate.crlDistributionPoints?.[0]?.name, {
    kind: 'full',
    names: [{ kind: 'uri', value: 'http://ca.example/root.crl' }],
  })
  assert.deepEqual(certificate.ocspUrls, ['http://ca.example/ocsp'])
  assert.deepEqual(certificate.issuerUrls, ['http://ca.example/root.cer'])
  assert.deepEqual(certificate.policies, ['1.2.3.4'])
  assert.deepEqual(certificate.nameConstraints, {
    permitted: [{ kind: 'dns', value: 'example' }],
    excluded: [{ kind: 'ip', value: Uint8Array.of(10, 0, 0, 0, 255, 0, 0, 0) }],
  })
})

test('capabilities are four bytes, bare or wrapped; all else grants nothing', async () => {
  verifies('R171')
  const oid = myelinOids().capabilities
  assert.deepEqual(capabilitiesOf(decoded(sample())), { ok: true, value: 0x67 })
  const forms: readonly (readonly [string, number | string])[] = [
    ['00000077', 0x77],
    ['040400000077', 0x77],
    ['03050000000077', 0x77],
    ['ffffffff', 0xffffffff],
    ['000077', 'capabilities_malformed'],
    ['0000000077', 'capabilities_malformed'],
    ['0403000077', 'capabilities_malformed'],
    ['03050400000070', 'capabilities_malformed'],
    ['', 'capabilities_malformed'],
  ]
  for (const [hex, expected] of forms) {
    const value = hexDecode(hex) as Uint8Array
    const { certificate } = await make({ commonName: 'a', extensions: [extension(oid, value)] })
    const mask = capabilitiesOf(certificate)
    assert.equal(mask.ok ? mask.value : mask.fault, expected, hex)
  }
  const { certificate: bare } = await make({ commonName: 'a' })
  assert.deepEqual(capabilitiesOf(bare), { ok: false, fault: 'capabilities_missing' })
  const twice = [extension(oid, encodeCapabilities(1)), extension(oid, encodeCapabilities(2))]
  await assert.rejects(make({ commonName: 'a', extensions: twice }), /certificate_extension$/)
})

test('a certificate and an agent are bound by the signatures of both', async () => {
  using keys = AgentKeys.generate(systemRandom)
  const oid = myelinOids().agentBinding
  const holder = await make({ commonName: 'a' })
  const binding = extension(oid, await encodeAgentBinding(keys, holder.key.publicKey))
  const bound = await make({ commonName: 'a', key: holder.key, extensions: [binding] })
  assert.deepEqual(agentOf(bound.certificate), { ok: true, value: keys.agent })
  // The binding of one certificate copied into another, whose key the agent never signed.
  const stolen = await make({ commonName: 'a', extensions: [binding] })
  assert.deepEqual(agentOf(stolen.certificate), { ok: false, fault: 'agent_binding_signature' })
  const short = extension(oid, der.sequence(der.octetString(keys.publicKey)))
  const malformed = await make({ commonName: 'a', extensions: [short] })
  assert.deepEqual(agentOf(malformed.certificate), { ok: false, fault: 'agent_binding_malformed' })
  assert.deepEqual(agentOf(holder.certificate), { ok: false, fault: 'agent_binding_missing' })
  const own = await make({ commonName: 'a', algorithm: 'ed25519' })
  assert.ok(agentOf(own.certificate).ok)
})

test('what is no certificate is refused with the name of its fault', async () => {
  const good = sample()
  const faultOf = (bytes: Uint8Array) => {
    const result = decodeCertificate(bytes)
    return result.ok ? 'none' : result.fault
  }
  assert.equal(faultOf(new Uint8Array()), 'certificate_malformed')
  assert.equal(faultOf(good.subarray(0, -1)), 'certificate_malformed')
  assert.equal(faultOf(concatBytes(good, Uint8Array.of(0))), 'certificate_malformed')
  assert.equal(faultOf(new Uint8Array(70_000)), 'certificate_too_large')
  const hex = hexEncode(good)
  const changed = (from: string, to: string) => {
    assert.ok(hex.includes(from))
    return faultOf(hexDecode(hex.replace(from, to)) as Uint8Array)
  }
  assert.equal(changed('a003020102', 'a003020101'), 'certificate_version')
  assert.equal(changed('a003020102', 'a003020107'), 'certificate_version')
  // ecdsa-with-SHA256 becomes ecdsa-with-SHA384 in the signed part alone.
  assert.equal(changed('2a8648ce3d040302', '2a8648ce3d040303'), 'certificate_algorithm_mismatch')
  // keyUsage of no bits at all.
  assert.equal(changed('040403020780', '040403020700'), 'certificate_extension')
  await assert.rejects(
    make({ commonName: 'a', extensions: [usage('keyCertSign'), usage('cRLSign')] }),
    /certificate_extension$/,
  )
})

test('PEM is read with text around it, and refused where a block is broken', () => {
  const bytes = sample()
  const faultOf = (text: string) => {
    const result = decodePemChain(text)
    return result.ok ? result.value.length : result.fault
  }
  assert.equal(encodePem('CERTIFICATE', bytes), pem)
  assert.equal(faultOf(`Certificate:\n  Data:\n${pem}\n${pem.replaceAll('\n', '\r\n')}`), 2)
  assert.equal(faultOf(''), 'pem_empty')
  assert.equal(faultOf(pem.replaceAll('CERTIFICATE', 'PRIVATE KEY')), 'pem_empty')
  assert.equal(faultOf(pem.slice(0, 400)), 'pem_malformed')
  assert.equal(faultOf(pem.replace('END CERTIFICATE', 'END PUBLIC KEY')), 'pem_malformed')
  assert.equal(faultOf(pem.replace('MII', 'M*I')), 'pem_malformed')
  assert.equal(faultOf(pem.repeat(17)), 'pem_too_large')
})
