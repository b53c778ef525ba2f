// The rules about the protocol of HTX, and the 13 items of Betanet 1.1 §11. An item passes only if
// the settings and a trial of the installed code show all of it. If design/evidence/htx.md waives a part
// of it, it is waived at best.

import { ownVersion } from '@myelin/base'
import { htx as htxFeature } from '@myelin/htx/feature'
import { parseSiteAddress } from '@myelin/transport/site-address'
import type { Finding, Judge, Rule } from '../model/rule.ts'
import { type Judged, notApplicable, notChecked, waivedByMyelin } from '../model/subject.ts'
import * as trials from './htx-trials.ts'
import { usesHtx } from './privacy-rules.ts'

const reinstall = 'Install Myelin again, and report this if it stays.'
const seeGuide = 'See docs/guides/hiding/https-camouflage.md.'

export const htxRules: readonly Rule[] = Object.entries({
  'frame-structure': ['writes the head of a frame wrongly', trials.frameStructure],
  'frame-type': ['accepts an unknown type of frame', trials.frameType],
  'varint-encoding': ['encodes stream numbers wrongly', trials.varintEncoding],
  'frame-buffer': ['loses a frame in pieces, or buffers one above its bound', trials.frameBuffer],
  'frame-validation': ['accepts a changed, repeated or reflected frame', trials.frameValidation],
  'noise-xk-handshake': ['does not prove the server, or lacks ML-KEM', trials.noiseHandshake],
  'cpu-pow-fallback': ['does not ask for work that a processor can do', trials.ticketWork],
  'bootstrap-negotiation': [
    'does not name or bound that work in its address',
    trials.workInAddress,
  ],
  'blocking-calls': ['blocks the agent while it does that work', trials.workPauses],
  'ks-distance-distribution': ['pings at times that stand out', trials.pingGaps],
} as const).map(([id, [fault, trial]]) => ({
  id,
  severity: 'error',
  summary: `The installed HTX ${fault}.`,
  mend: reinstall,
  judges: [forHtx((subject) => tried(subject, id, trial))],
}))

/** What the linter of AIVillage requires, and Myelin does without. */
export const waivedHtxRules: readonly Rule[] = Object.entries({
  'argon2id-advertisement': [
    'HTX offers no proof of work with Argon2id.',
    'its work is SHA-256, so that a stranger cannot make the server fill memory',
  ],
  'template-cache-reuse-ratio': [
    'HTX reuses measured TLS templates too often or too seldom.',
    'a template is that of a browser, and no cache of measured ones is kept',
  ],
} as const).map(([id, [summary, reason]]) => ({
  id,
  severity: 'warning',
  summary,
  mend: seeGuide,
  judges: [forHtx(() => waivedByMyelin(reason))],
}))

const items: readonly (readonly [summary: string, judge: Judge])[] = [
  [
    'HTX over TCP and QUIC on port 443, with the TLS of a browser, ECH and calibration.',
    (subject) => {
      const { htx, listen } = subject.settings
      const sites = listen.flatMap((address) => parseSiteAddress(address) ?? [])
      const has = (way: string) =>
        sites.some((site) => site.way === way && (htx.port || site.endpoint.port) === 443)
      const lacking = lacks([
        [has('tls'), 'listen', 'It has no address with /tcp/443/htx.'],
        [has('quic'), 'listen', 'It has no address with /udp/443/quic-v1/htx.'],
        [imitates(subject), 'htx.browser', 'It imitates no browser.'],
        [htx.ech.length > 0, 'htx.ech', 'It encrypts the name of no site (htx.ech).'],
        [htx.calibrate, 'htx.calibrate', 'It does not calibrate (htx.calibrate).'],
      ])
      return (
        lacking ?? waivedByMyelin('QUIC imitates no browser, and measured settings are not sent')
      )
    },
  ],
  [
    'Negotiated tickets that count once, vary in length and are limited in rate.',
    async (subject) =>
      lacksHtx(subject) ??
      (await tried(subject, 'tickets', trials.tickets)) ??
      waivedByMyelin('a site does not announce its key in the header BN-Ticket'),
  ],
  [
    'Noise XK with ML-KEM, a key for each direction, unique nonces and new keys in time.',
    async (subject) =>
      lacksHtx(subject) ??
      (await tried(subject, 'the handshake', trials.noiseHandshake)) ??
      (await tried(subject, 'frames', trials.frameValidation)) ??
      (await tried(subject, 'the life of keys', trials.keyLife)),
  ],
  [
    'Emulation of HTTP/2 and HTTP/3.',
    async (subject) =>
      lacksHtx(subject) ??
      lacks([[imitates(subject), 'htx.browser', 'It imitates no browser.']]) ??
      waivedByMyelin('HTTP/3 is not emulated'),
  ],
  [
    'Tunnels of HTX across networks without SCION, and no header of the transition on the wire.',
    () => waivedByMyelin('Myelin has no gateway for SCION'),
  ],
  [
    'The libp2p protocols /betanet/htx/1.1.0 and /betanet/htxquic/1.1.0.',
    () => waivedByMyelin('agents have both ways as addresses, not as protocols of libp2p'),
  ],
  [
    'Bootstrap at rotating rendezvous points, with proof of work and limits by network.',
    () => waivedByMyelin('agents find each other in their own ways'),
  ],
  [
    'At least two hops, chosen by a BeaconSet from different networks.',
    ({ settings: { onion, mix } }) =>
      lacks([
        [onion.hops >= 2, 'onion.hops', 'A route has fewer than two hops.'],
        [
          onion.hide.length > 0 || mix.mode !== 'performance',
          'mix.mode',
          'Neither onion.hide nor mix.mode sends anything over hops.',
        ],
      ]) ?? waivedByMyelin('an agent fetches no beacon by itself'),
  ],
  [
    'Aliases that are final on two of three chains, with an emergency advance.',
    () => waivedByMyelin('Myelin reads no aliases from chains'),
  ],
  [
    'Vouchers of 128 bytes, announcements with proof of work, and Lightning.',
    () => waivedByMyelin('Myelin runs no mint and sends no voucher'),
  ],
  [
    'Votes with caps, diversity and a check for partitions.',
    () => notChecked('agents do not vote, and the linter does not see programs that do'),
  ],
  [
    'A retry over TCP that pauses and has two cover connections.',
    async (subject) =>
      lacksHtx(subject) ??
      lacks([
        [
          subject.settings.htx.covers.length >= 2,
          'htx.covers',
          'htx.covers has fewer than two sites.',
        ],
      ]) ??
      (await tried(subject, 'the retry', trials.fallback)),
  ],
  [
    'Reproducible builds with provenance of SLSA 3.',
    () => waivedByMyelin('only a hosted build service can state that'),
  ],
]

export const betanetRules: readonly Rule[] = items.map(([summary, judge], at) => ({
  id: `betanet-${at + 1}`,
  severity: 'error',
  summary,
  mend: seeGuide,
  judges: [
    (subject) => {
      if (!subject.isBetanet) notApplicable('the items of Betanet were not asked for')
      if (subject.isPolicy) notApplicable('a policy has no settings')
      return judge(subject)
    },
  ],
}))

/** A trial says something about an agent only if that runs the same code. */
async function tried(subject: Judged, what: string, trial: trials.Trial) {
  const { running, launch, variablesFile, saw } = subject
  if (running !== undefined && running.version !== ownVersion())
    notChecked('the agent runs another version than the one that can be tried here')
  if (launch !== undefined && variablesFile === undefined)
    notChecked('the code of a container cannot be tried here')
  const found = await trial((await htxFeature.protocol()) as trials.HtxCode)
  saw(`tried ${what} with Myelin ${ownVersion()}`)
  if (found.length === 0) return undefined
  return found.map((deviation) => ({ message: `In a trial, ${deviation}.`, mend: reinstall }))
}

function lacks(
  needs: readonly (readonly [isMet: boolean, setting: string, message: string])[],
): Finding[] | undefined {
  const lacking = needs.flatMap(([isMet, setting, message]) => (isMet ? [] : { setting, message }))
  return lacking.length === 0 ? undefined : lacking
}

function lacksHtx(subject: Judged): Finding[] | undefined {
  return lacks([[usesHtx(subject), 'listen', 'No address in listen or peers has /htx.']])
}

function imitates({ settings: { htx } }: Judged): boolean {
  return htx.browser !== 'none' || htx.templateFile !== undefined
}

function forHtx(judge: Judge): Judge {
  return (subject) =>
    usesHtx(subject) || subject.isBetanet ? judge(subject) : notApplicable('it does not use HTX')
}
