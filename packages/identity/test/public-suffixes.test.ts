import assert from 'node:assert/strict'
import { test } from 'node:test'
import { altNames, make } from '@myelin/fixtures/certificates/certificate-maker'
import { isForServer, readPublicSuffixes } from '../src/x509/certificate/server-name.ts'

const isPublicSuffix = readPublicSuffixes(
  '// a comment\r\nco.test and more\r\n\n*.all.test\n!own.all.test\nbücher.test\n',
)

test('a list of public suffixes has plain rules, wildcards, exceptions and Unicode', () => {
  for (const domain of ['test', 'co.test', 'CO.test', 'any.all.test', 'xn--bcher-kva.test'])
    assert.equal(isPublicSuffix(domain), true, domain)
  for (const domain of ['site.test', 'site.co.test', 'own.all.test', 'site.any.all.test'])
    assert.equal(isPublicSuffix(domain), false, domain)
})

test('a wildcard directly below a public suffix stands for no host', async () => {
  const names = altNames(['dns', '*.co.test'], ['dns', '*.site.co.test'])
  const { certificate } = await make({ commonName: 'site', extensions: [names] })
  const isFor = (value: string) =>
    isForServer(certificate, { kind: 'dns', value }, { isPublicSuffix })
  assert.deepEqual([isFor('site.co.test'), isFor('www.site.co.test')], [false, true])
  assert.equal(isForServer(certificate, { kind: 'dns', value: 'site.co.test' }), true)
})
