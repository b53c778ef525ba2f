// Settings for agents behind a web site.

import { choice, flag, group, integer, pathForm, text, texts } from '@myelin/feature'

export const browserNames = [
  'chromium',
  'chromium-n2',
  'chromium-119',
  'chromium-120',
  'chromium-131',
  'chromium-133',
  'chromium-156',
  'none',
] as const

export type BrowserName = (typeof browserNames)[number]

export const htxSettings = group(
  'HTTPS camouflage (HTX): an agent behind a web site; see docs/guides/hiding/https-camouflage.md.',
  {
    isRequired: flag(
      'Send nothing into the network but connections behind web sites: no plain sessions, multicast or UDP. True by default if all listeners are behind one.',
      { default: false },
    ),
    site: text(
      'What others see there: a folder with files, or the address of another server, such as http://127.0.0.1:8080.',
      { default: undefined },
    ),
    name: text('The host name of the site, which invitations and records contain.', {
      default: undefined,
    }),
    port: integer(
      'The port that invitations and records contain beside the name. With 0 it is the one that the agent listens on, and 443 behind a proxy.',
      { default: 0, min: 0, max: 65_535, unit: 'port' },
    ),
    acme: text(
      'Get the certificate of the site from this authority, and agree to its terms: letsencrypt, or the address of an ACME directory.',
      {
        default: undefined,
        form: {
          pattern: /^(?:letsencrypt|https:\/\/\S+)$/,
          says: 'letsencrypt, or an address that begins with https://',
        },
      },
    ),
    acmeEmail: text('Where that authority can write to you.', {
      default: undefined,
      form: { pattern: /^[^\s@]+@[^\s@]+$/, says: 'an e-mail address' },
    }),
    acmePort: integer('The port on which the agent answers that authority, which calls port 80.', {
      default: 80,
      min: 1,
      max: 65_535,
      unit: 'port',
    }),
    browser: choice(
      'The browser that connections to web sites resemble: the latest known one, one that is two versions older, a certain version, or none.',
      { choices: browserNames, default: 'chromium' },
    ),
    carriers: text(
      'Where a request carries its ticket. With several places, each connection draws one by weight.',
      {
        default: 'cookie',
        form: {
          pattern: /^(?!,)(?:(?:^|, *)(?:cookie|query|body)(?::\d{1,6}(?:\.\d+)?)?)+$/,
          says: 'cookie, query, body, or several with weights: cookie:0.5,query:0.3,body:0.2',
        },
      },
    ),
    calibrate: flag(
      'Visit a site before each connection, and show no ticket if it then answers in another way.',
      { default: false },
    ),
    covers: texts(
      'Other sites to visit when UDP is blocked, so that the retry over TCP does not stand out.',
      {
        default: [],
        itemsMax: 64,
        form: {
          pattern: /^[a-z0-9.-]+(?::\d{1,5})?$/i,
          says: 'the name of a site, such as www.example.org',
        },
      },
    ),
    ech: texts(
      'Sites whose name is encrypted in TLS (ECH), each with the value "ech" of its HTTPS record in DNS.',
      {
        default: [],
        itemsMax: 256,
        form: {
          pattern: /^[a-z0-9.-]+=[a-z0-9+/]+={0,2}$/i,
          says: 'a name, "=" and base64, such as www.example.org=AEX+DQBB…',
        },
      },
    ),
    padding: flag(
      'Send random bytes while a connection is silent, about 2 kB a second, so that short messages cannot be told from silence.',
      { default: false },
    ),
    templateFile: text(
      'Another browser to resemble: a file that "myelin fingerprint --template" has written.',
      { default: undefined, form: pathForm },
    ),
  },
)
