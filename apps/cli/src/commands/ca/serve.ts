// myelin ca serve: serves revocation lists, OCSP, the trust bundle, enrolment and renewal over HTTP and HTTPS.

import { once } from 'node:events'
import { alignColumns, defineCommand, usageError } from '@myelin/command'
import { grantSourceOf } from '../../authority/authority-grants.ts'
import {
  authorityHomeByDefault,
  authorityOptions,
  openAuthority,
} from '../../authority/authority-home.ts'
import {
  listenAddress,
  ownUrl,
  rememberAddresses,
  serverAddresses,
  statedAddresses,
  urlHost,
} from '../../authority/server-addresses.ts'

export const caServe = defineCommand({
  name: 'ca serve',
  isService: true,
  summary: 'Serve revocation lists, OCSP, the trust bundle and enrolment.',
  details: [
    'Plain HTTP serves what is signed and public. HTTPS serves enrolment with join tokens, and renewal; the authority issues its certificate.',
    'Without --http, --https, --host and --trusted-proxy, it takes those of its last start. It refuses to start if agents could not reach it at the address in their certificates.',
    'While it runs, it renews revocation lists and issuers before they expire. You can run other "myelin ca" commands at the same time; what they revoke is served at once.',
  ],
  options: {
    http: {
      kind: 'text',
      value: 'HOST:PORT',
      describes: 'Address for plain HTTP (default: that of "ca init --url", or 127.0.0.1:8080).',
    },
    https: {
      kind: 'text',
      value: 'HOST:PORT',
      describes: 'Address for HTTPS (default: port 8443, on loopback only if plain HTTP is).',
    },
    url: {
      kind: 'text',
      value: 'URL',
      describes: 'Address that certificates point to from now on, as for "myelin ca init".',
    },
    metrics: {
      kind: 'text',
      value: 'HOST:PORT',
      describes: 'Address for Prometheus metrics at /metrics (default: none).',
    },
    host: {
      kind: 'text',
      value: 'HOST',
      repeats: true,
      describes:
        'Host name or address of the HTTPS server (default: that of "ca init --url", localhost, 127.0.0.1).',
    },
    'trusted-proxy': {
      kind: 'text',
      value: 'NETWORK',
      repeats: true,
      describes: 'A web server that passes on the address of its clients in X-Forwarded-For.',
    },
    grants: {
      kind: 'text',
      value: 'SOURCE',
      describes: 'What decides capabilities from now on: evm:URL/ADDRESS, cluster:NAME or none.',
    },
    'chain-id': { kind: 'text', value: 'NUMBER', describes: 'The chain of that contract.' },
    home: { kind: 'text', value: 'DIR', describes: 'Folder of a running member of that cluster.' },
    credentials: { kind: 'flag', describes: 'Give members anonymous credentials, too.' },
    ...authorityOptions,
  },
  examples: [
    'myelin ca serve',
    'myelin ca serve --http 0.0.0.0:80 --https 0.0.0.0:8443 --host ca.example.org',
  ],
  run: async ({ options, environment, output, signal }) => {
    const stated = await statedAddresses(options.ca ?? authorityHomeByDefault, options)
    const { addressList } = await import('@myelin/transport/web-callers')
    const isTrustedProxy = addressList('--trusted-proxy', stated['trusted-proxy'])
    const grants = await grantSourceOf(options, environment)
    const { AuthorityServer, useGrants } = await import('@myelin/authority')
    const { hostName } = await import('@myelin/identity/x509')
    const { createLogger, streamSink } = await import('@myelin/node')
    const format = output.isJson ? 'json' : 'pretty'
    const sink = streamSink(output.logStream, environment)
    const log = createLogger({ level: 'info', format, sink })
    await using opened = await openAuthority({
      options,
      environment,
      output,
      signal,
      log,
      holdsAudit: true,
      mayLag: true,
      url: options.url,
      fallbackUrl: ownUrl(stated),
    })
    const { authority, home, audit } = opened
    const { http, https, hosts } = await serverAddresses(stated, authority.url)
    if (authority.url === undefined && authority.parts.members === undefined && http.port !== 0)
      throw usageError(
        `agents at ${hosts.join(', ')} could not fetch revocation lists from loopback; pass --http 0.0.0.0:${http.port}`,
      )
    if (options.grants !== undefined) await useGrants(authority, grants)
    await using server = await AuthorityServer.start({
      authority,
      http,
      https: { ...https, names: hosts.map(hostName) },
      metrics: options.metrics ? listenAddress('metrics', options.metrics) : undefined,
      isTrustedProxy,
      issuesCredentials: options.credentials,
    })
    await rememberAddresses(home, stated)
    const [httpPort = 0, httpsPort = 0] = server.ports
    const document = {
      authority: home,
      http: `http://${urlHost(http.host)}:${httpPort}`,
      https: `https://${urlHost(https.host)}:${httpsPort}`,
      url: authority.url ?? null,
      audit: audit && { file: audit.file, signer: audit.signer },
    }
    output.record(document, () =>
      alignColumns([
        ['authority', home],
        ['lists, OCSP, trust', document.http],
        ['enrolment, renewal', document.https],
        [
          'audit log',
          audit ? `${audit.file}, signed by ${audit.signer}` : 'none; it needs an Ed25519 key',
        ],
        ['in certificates', authority.url ?? 'no address; set one with --url'],
      ]).join('\n'),
    )
    if (!signal.aborted) await once(signal, 'abort')
    return 0
  },
})
