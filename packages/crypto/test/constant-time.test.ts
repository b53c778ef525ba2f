// Comparisons of secrets (R004). constant-time.e2e.test.ts measures their time; here stands what can be seen without a
// clock: there is one comparison for secrets, it rests on OpenSSL's, and nothing else compares what is secret.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { equalConstantTime } from '@myelin/crypto'
import { verifies } from '@myelin/testkit'

verifies('R004', 'R100')

const root = resolve(import.meta.dirname, '../../..')
const sources = globSync('{packages,features,integrations,runtime}/*/src/**/*.ts', { cwd: root })
  .filter((path) => !path.startsWith('packages/testkit/'))
  .sort()
const textOf = (path: string) => readFileSync(join(root, path), 'utf8')

/** Lines of code, without comments, that match. */
function linesWith(pattern: RegExp): string[] {
  return sources.flatMap((path) =>
    textOf(path)
      .split('\n')
      .filter((line) => !/^\s*(?:\/\/|\*|\/\*)/.test(line) && pattern.test(line))
      .map((line) => `${path}: ${line.trim()}`),
  )
}

test('every position of a difference, and every number of them, is seen', () => {
  for (const length of [0, 1, 12, 16, 32, 64]) {
    const secret = Uint8Array.from({ length }, (_, i) => i * 37)
    assert.equal(equalConstantTime(secret, secret.slice()), true)
    for (let at = 0; at < length; at += 1) {
      for (let bit = 0; bit < 8; bit += 1) {
        const guess = secret.slice()
        guess[at] = (guess[at] as number) ^ (1 << bit)
        assert.equal(equalConstantTime(secret, guess), false, `byte ${at}, bit ${bit}`)
      }
    }
  }
})

test('the comparison of secrets is OpenSSL’s outside of browsers, and the only one that calls it', () => {
  assert.deepEqual(linesWith(/timingSafeEqual/), [
    'packages/crypto/src/platform/browser.ts: export function timingSafeEqual(a: Uint8Array, b: Uint8Array): boolean {',
    'packages/crypto/src/platform/node.ts: timingSafeEqual,',
    "packages/crypto/src/secrets/equal.ts: import { timingSafeEqual } from '#platform'",
    'packages/crypto/src/secrets/equal.ts: return a.length === b.length && timingSafeEqual(a, b)',
  ])
})

test('challenges and proven keys are compared in constant time', () => {
  const uses = linesWith(/equalConstantTime\(/).join('\n')
  assert.match(uses, /handshake\.ts: if \(!equalConstantTime\(answer, this\.#progress\.challenge\)/)
  assert.match(uses, /curves\.ts: .*equalConstantTime\(named, proved\)/)
})

/** What is compared byte by byte, and why nobody can learn a secret from its time. */
const publicComparisons: Readonly<Record<string, string>> = {
  'features/a2a/src/job-parts.ts': 'the parts of a job and its result, which the caller gets',
  'features/assistants/src/credentials.ts': 'public keys in signed statements',
  'features/cluster/src/feature/value-bytes.ts': "two encodings of the caller's own value",
  'packages/authority/src/certificate-authority.ts': 'public keys',
  'packages/authority/src/client/enrol.ts': 'the digest of a root certificate, and public keys',
  'packages/authority/src/issuing/enrolment-tokens.ts': 'digests of public keys, and addresses',
  'packages/authority/src/issuing/issuance.ts': 'public keys',
  'packages/authority/src/issuing/issuer-maker.ts': 'public keys',
  'packages/authority/src/replica/change-rules.ts': 'certificates and serial numbers',
  'packages/authority/src/revocation/distrust.ts': 'certificates',
  'packages/authority/src/server/enrolment-routes.ts': 'certificates',
  'runtime/browser/src/embedded/host-home.ts': 'public keys',
  'runtime/browser/src/embedded/record-file.ts':
    'the length and checksum at the head of the own file',
  'features/bridges/src/mqtt-inbox.ts': 'a message and its repetition, both from the broker',
  'runtime/browser/src/home/mail-journal.ts': 'the id of the own store',
  'packages/consensus/src/pbft/members-command.ts': 'the mark of a command',
  'packages/consensus/src/pbft/pending-requests.ts': 'signed commands of members',
  'packages/consensus/src/pbft/view-changes.ts': 'signatures of members',
  'packages/crypto/src/ciphers/aead.ts':
    'the constants with which two engines are compared at the start',
  'packages/crypto/src/ciphers/openssl-keystream.ts': 'two engines, with constants',
  'packages/crypto/src/hashes/kdf.ts': 'MACs under constant keys, when engines are compared',
  'packages/crypto/src/hashes/merkle.ts': 'the hashes of a public log',
  'packages/crypto/src/public-keys/key-encoding.ts': 'the DER prefix of an algorithm',
  'packages/crypto/src/public-keys/vrf.ts': 'proofs, which travel openly',
  'features/dtn/src/bitchat/exchange.ts': 'public keys',
  'features/dtn/src/bundle/fragment.ts': 'parts of one payload that came by two ways',
  'features/nat/src/port-control.ts': 'the fields of a PCP answer, which is not encrypted',
  'features/groups/src/branches/replay.ts': 'the public contexts of two epochs',
  'features/groups/src/branches/second-welcome.ts': 'the id of a group',
  'features/groups/src/membership/state-judgement.ts': 'the id of a group, and signatures',
  'features/groups/src/branches/step.ts': 'public keys and signatures',
  'features/groups/src/admission/host.ts': 'public keys',
  'features/groups/src/joining/tree-check.ts': 'the hash of a group’s public tree',
  'features/groups/src/member.ts': 'public keys',
  'features/groups/src/suite/hpke.ts': 'the sealed state of a group, which all newcomers get',
  'features/groups/src/suite/kem.ts':
    'a candidate for a scalar with the order, of which only leading ones could show',
  'packages/guard/src/response/evidence.ts': 'what agents have signed and shown',
  'packages/guard/src/tokens/access-terms.ts': 'the id of the agent that a token is for',
  'packages/guard/src/tokens/access-token.ts': 'public keys',
  'packages/identity/src/agent-id.ts': 'the prefix of an agent id',
  'packages/identity/src/keys/composite-key.ts': 'public keys, and the DER head of a private one',
  'packages/identity/src/keys/file-keys.ts': 'public keys',
  'packages/identity/src/mail/mail-keys.ts': 'digests of public keys',
  'packages/identity/src/mail/sealed-mail.ts': 'public keys',
  'packages/identity/src/mail/signed-envelope.ts': 'public keys',
  'packages/identity/src/mail/verified-batches.ts':
    'the hashes of a signed tree, which travel openly',
  'packages/identity/src/trust/token-text.ts':
    'a checksum against typing errors, which its reader can compute',
  'features/jobs/src/attempt-reports.ts': 'parts that the worker has read and made',
  'features/jobs/src/brokers/credential-exchange.ts':
    'certificates, revocation lists and trust bundles, which are public',
  'features/jobs/src/leased-run.ts': 'two inputs that the same keeper has given this worker',
  'features/jobs/src/steps/run-journal.ts': 'an entry that the worker has written and read back',
  'features/jobs/src/keeper/job-states.ts': 'the submitter’s own inputs',
  'features/jobs/src/result-proof.ts': 'digests in a signed proof',
  'packages/keystore/src/tpm/quote.ts':
    'the nonce and the registers of a quote, which travel openly',
  'features/learning/src/coordination/work.ts': 'a constant that marks the workers on tables',
  'features/learning/src/standby/store-claim.ts': 'the id of a cluster, from the own disk',
  'features/learning/src/digits/checkpoint.ts': 'the digest of a plan, from the own disk',
  'features/learning/src/feature/learn/coordinate-model.ts': 'two model files of the own disk',
  'features/learning/src/transfer/copies.ts': 'weights that the receiver gets anyway',
  'features/learning/src/own-model/update-guard.ts': 'the digest of a model that all workers get',
  'features/learning/src/prio3/prio3-sum-vec.ts': 'a seed that both servers know',
  'features/learning/src/secure-aggregation/aggregation.ts': 'public keys',
  'features/learning/src/secure-aggregation/member.ts': 'public keys',
  'features/learning/src/secure-aggregation/member-steps.ts': 'the task, which all members get',
  'features/learning/src/secure-aggregation/recovery.ts':
    'hashes and public keys, which all members get',
  'features/learning/src/two-servers/messages.ts': 'public keys',
  'integrations/libp2p/src/agent-key.ts': 'public keys',
  'integrations/libp2p/src/hybrid-noise.ts': 'peer ids',
  'integrations/libp2p/src/peer-key.ts': 'public keys',
  'runtime/agent/src/backup/later-certificates.ts': 'certificates',
  'runtime/agent/src/backup/later-pins.ts': 'hashes of public keys, and the marks of hidden peers',
  'packages/door/src/serving/piece-keys.ts': 'the constant mark of a piece',
  'runtime/agent/src/health/certificate-health.ts': 'certificates',
  'packages/admission/src/hybrid-pins.ts': 'the hash of a public key',
  'features/assistants/src/feature/connect/user-file.ts': 'a file of settings and its own decoding',
  'features/assistants/src/feature/team/team-exchange.ts': 'the own note, which the team gets',
  'features/assistants/src/feature/directory/directory.ts': 'two rosters of one machine',
  'integrations/engines/src/key-values/etcd-write.ts': 'a value that this agent has sent to etcd',
  'features/dtn/src/feature/radios/advertisements.ts': 'what everyone in range hears',
  'packages/crypto/src/public-keys/frost.ts': 'the points of a proof that all members get',
  'features/claims/src/feature/claim-register.ts': 'claims, which all members get',
  'features/dtn/src/feature/contacts/bundle-tls.ts': 'the name of a node in its certificate',
  'features/htx/src/feature/incoming-bytes.ts':
    'the answer to a ticket, which a site can try only once',
  'features/mix/src/feature/mix-threads.ts': 'the id of a public key',
  'packages/mail/src/relay/wrapped-mail.ts': 'a public key',
  'features/privacy/src/betanet/vouchers.ts': 'the ids of public keys',
  'features/dark/src/address.ts': 'checksums of public keys',
  'features/credentials/src/feature/visit.ts': 'the hash of a public key',
  'packages/authority/src/anonymous/credential-desk.ts': 'certificates of issuers',
  'features/htx/src/tls/server-choice.ts': 'the fields of a ServerHello, which is not encrypted',
  'packages/session/src/handshake/newest-records.ts': 'public keys',
  'packages/session/src/handshake/resumptions.ts': 'our own peer record, as it was and as it is',
  'packages/session/src/post-quantum/binding.ts': 'the DER head of a public key',
  'packages/transport/src/quic/quic-native.ts': 'the DER head of a public key in a certificate',
  'packages/transport/src/shm/shm-handshake.ts':
    'the mark of a segment, which whoever may open it can read',
  'packages/transport/src/tcp/proxy-header.ts': 'the mark with which each header begins',
  'packages/wire/src/encoding/msgpack-scan.ts': 'the name of a map’s key',
  'packages/crypto/src/public-keys/p256.ts':
    'a candidate for a scalar with the order, of which only leading ones could show',
  'features/dark/src/descriptor-store.ts': 'distances between public names',
  'features/groups/src/branches/removal-proof.ts': 'the id of a group',
  'features/groups/src/epochs/lineage.ts': 'ranks of commits, which all members see',
  'features/groups/src/membership/epochs.ts': 'ranks and hashes of commits',
  'features/learning/src/secure-aggregation/neighbourhood.ts': 'hashes that every member computes',
  'features/learning/src/secure-aggregation/roster.ts': 'public keys',
  'packages/overlay/src/membership/presence.ts': 'two announcements, which every member may read',
  'packages/overlay/src/membership/signed-view.ts': 'public keys',
  'features/onion/src/hop-choice.ts': 'salted hashes of public keys, with each other',
  'features/threshold/src/signed-form.ts': 'two encodings of what is to be signed',
  'features/shares/src/feature/view/share-users.ts': 'names of machines, for their order',
  'runtime/daemon/src/service/machines/machine-list.ts': 'names of machines, for their order',
  'packages/wire/src/cbor/cbor.ts': 'the keys of a map',
}

test('what is compared byte by byte is public', () => {
  const uses = linesWith(/(?:equal|compare)Bytes\(|Buffer\.compare\(|\.compare\(|\.equals\(/)
  const paths = new Set(uses.map((use) => use.slice(0, use.indexOf(':'))))
  // Where the function itself is.
  paths.delete('packages/base/src/bytes.ts')
  // Certificates, requests, revocation lists, the hashes of logs, ids and digests of mail hold nothing secret,
  // and neither do the batches of a vault, as everybody in it gets them.
  const publicFolders =
    /^\w+\/(?:identity\/src\/x509|guard\/src\/audit|audit\/src|mail\/src\/mailbox|vault\/src)\//
  for (const path of paths) if (publicFolders.test(path)) paths.delete(path)
  assert.deepEqual([...paths].sort(), Object.keys(publicComparisons).sort())
})

test('tags are checked by the cipher itself, never in JavaScript', () => {
  const tags = linesWith(/getAuthTag|setAuthTag/)
  assert.ok(tags.length > 0)
  for (const line of tags) assert.doesNotMatch(line, /===|!==|equal|compare/i)
})
