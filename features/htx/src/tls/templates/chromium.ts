// What versions of Chromium send. 156 was captured; the others follow from what is known to have changed.
// `myelin fingerprint --template` writes such a template from a captured ClientHello.

import type { HelloTemplate } from '../hello/template.ts'

type Extensions = HelloTemplate['extensions']

const suites =
  'grease-suite 1301 1302 1303 c02b c02f c02c c030 cca9 cca8 c013 c014 009c 009d 002f 0035'

/** What has stayed the same. */
const lasting: Extensions = [
  ['0000', 'server-name'],
  ['0005', '0100000000'],
  ['000b', '0100'],
  ['0010', '000c 02 6832 08 687474702f312e31'],
  ['0012', ''],
  ['0017', ''],
  ['001b', '020002'],
  ['0023', ''],
  ['002b', '06 grease-version 0304 0303'],
  ['002d', '0101'],
  ['fe0d', '00 0001 0001 random-1 0020 x25519-point ech-payload'],
  ['ff01', '00'],
]

const classicSignatures: Extensions = [['000d', '0010 0403 0804 0401 0503 0805 0501 0806 0601']]
const classicGroups: Extensions = [
  ['000a', '0008 grease-group 001d 0017 0018'],
  ['0033', '0029 grease-group 0001 00 001d 0020 share-001d'],
]
const hybridGroups: Extensions = [
  ['000a', '000a grease-group 11ec 001d 0017 0018'],
  ['0033', '04ed grease-group 0001 00 11ec 04c0 share-11ec 001d 0020 share-001d'],
]
const earlySettings: Extensions = [['4469', '0003 02 6832']]
const settings: Extensions = [['44cd', '0003 02 6832']]

function chromium(
  { version, since }: { readonly version: string; readonly since: number },
  ...changing: readonly Extensions[]
): HelloTemplate {
  const [major = 0, minor = 0, build = 0, patch = 0] = version.split('.').map(Number)
  return {
    version: { major, minor, build, patch },
    since,
    suites,
    extensions: [['grease-first', ''], ...lasting, ...changing.flat(), ['grease-last', '00']],
    isShuffled: true,
  }
}

export const chromiumTemplates: readonly HelloTemplate[] = [
  chromium(
    { version: '119.0.6045.123', since: 117 },
    classicSignatures,
    classicGroups,
    earlySettings,
  ),
  chromium(
    { version: '120.0.6099.109', since: 120 },
    classicSignatures,
    classicGroups,
    earlySettings,
  ),
  chromium(
    { version: '131.0.6778.85', since: 131 },
    classicSignatures,
    hybridGroups,
    earlySettings,
  ),
  chromium({ version: '133.0.6943.53', since: 133 }, classicSignatures, hybridGroups, settings),
  chromium({ version: '156.0.8078.79', since: 152 }, hybridGroups, settings, [
    ['000d', '0018 grease-signature 0904 0905 0906 0403 0804 0401 0503 0805 0501 0806 0601'],
    // The authorities that it trusts, by shortened object identifiers.
    [
      'ca34',
      '00b8 05 82df130201 05 82df130206 05 82df13020d 05 82df13020e 05 82df13020f 05 82df130212 ' +
        '05 82df130213 05 82df130214 08 839a648c9b2d0107 08 839a648c9b2d0108 08 839a648c9b2d0109 ' +
        '08 839a648c9b2d010a 08 839a648c9b2d010b 08 839a648c9b2d010c 08 839a648c9b2d010d ' +
        '08 839a648c9b2d0112 08 839a648c9b2d0113 04 d6790901 04 d6790904 04 d6790905 04 d6790906 ' +
        '04 d6790907 04 d6790908 04 d679090a 04 d679090b 04 d679090c 04 d679090d 04 d679090f',
    ],
  ]),
]
