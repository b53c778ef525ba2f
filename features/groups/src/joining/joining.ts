// The two ways to join a group: a Welcome (RFC 9420 §12.4.3.1), and this agent's own commit on the
// group's public state (§12.4.3.2). The steps follow the standard and use the library's parts, but
// the tree is checked here (tree-check.ts).

import { err, ok, type Result } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import { type ClientState, exportSecret, nextEpochContext } from 'ts-mls/clientState.js'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import { createConfirmationTag, createContentCommitSignature } from 'ts-mls/framedContent.js'
import {
  type GroupInfo,
  ratchetTreeFromExtension,
  verifyGroupInfoConfirmationTag,
  verifyGroupInfoSignature,
} from 'ts-mls/groupInfo.js'
import { type KeyPackage, makeKeyPackageRef, type PrivateKeyPackage } from 'ts-mls/keyPackage.js'
import { deriveKeySchedule, initializeEpoch } from 'ts-mls/keySchedule.js'
import type { MLSMessage } from 'ts-mls/message.js'
import { protectPublicMessage } from 'ts-mls/messageProtectionPublic.js'
import { getCommitSecret, pathToPathSecrets, pathToRoot } from 'ts-mls/pathSecrets.js'
import { mergePrivateKeyPaths, toPrivateKeyPath, updateLeafKey } from 'ts-mls/privateKeyPath.js'
import type { Proposal } from 'ts-mls/proposal.js'
import { addLeafNode, findLeafIndex, type RatchetTree, removeLeafNode } from 'ts-mls/ratchetTree.js'
import { createSecretTree } from 'ts-mls/secretTree.js'
import { treeHashRoot } from 'ts-mls/treeHash.js'
import {
  leafToNodeIndex,
  leafWidth,
  nodeToLeafIndex,
  toLeafIndex,
  toNodeIndex,
} from 'ts-mls/treemath.js'
import { createUpdatePath, firstCommonAncestor } from 'ts-mls/updatePath.js'
import { decryptGroupInfo, decryptGroupSecrets, type Welcome } from 'ts-mls/welcome.js'
import { clientConfig } from '../epochs/client-config.ts'
import { membersOf } from '../member.ts'
import { checkTree, type TreeFault } from './tree-check.ts'

export interface OwnKeys {
  readonly keyPackage: KeyPackage
  readonly secrets: PrivateKeyPackage
}

export type JoinFault =
  | 'group_welcome_foreign'
  | 'group_welcome_secrets'
  | 'group_welcome_suite'
  | 'group_info_signature'
  | 'group_info_tree'
  | 'group_info_external'
  | TreeFault

export interface Welcomed {
  readonly state: ClientState
  /** Those of the GroupInfo. */
  readonly extensions: GroupInfo['extensions']
}

/** Returns the state of a member that was added. */
export async function joinByWelcome(
  welcome: Welcome,
  keys: OwnKeys,
  suite: CiphersuiteImpl,
): Promise<Result<Welcomed, JoinFault>> {
  return (await attempt(enterByWelcome(welcome, keys, suite))) ?? err('group_welcome_secrets')
}

async function enterByWelcome(
  welcome: Welcome,
  { keyPackage, secrets }: OwnKeys,
  suite: CiphersuiteImpl,
): Promise<Result<Welcomed, JoinFault>> {
  const reference = await makeKeyPackageRef(keyPackage, suite.hash)
  const initKey = await suite.hpke.importPrivateKey(secrets.initPrivateKey)
  const opened = await attempt(decryptGroupSecrets(initKey, reference, welcome, suite.hpke))
  if (opened === undefined) return err('group_welcome_foreign')
  const { joinerSecret, pathSecret, psks } = opened
  // Groups have no pre-shared keys.
  if (psks.length > 0) return err('group_welcome_secrets')
  const noPsk = new Uint8Array(suite.kdf.size)
  const info = await attempt(decryptGroupInfo(welcome, joinerSecret, noPsk, suite))
  if (info === undefined) return err('group_welcome_secrets')
  if (info.groupContext.cipherSuite !== keyPackage.cipherSuite) return err('group_welcome_suite')
  const tree = await treeOf(info, suite)
  if (!tree.ok) return tree
  const own = findLeafIndex(tree.value, keyPackage.leafNode)
  if (own === undefined) return err('group_welcome_foreign')
  if (!(await verifyGroupInfoConfirmationTag(info, joinerSecret, noPsk, suite)))
    return err('group_welcome_secrets')
  const leafKey = { [leafToNodeIndex(own)]: secrets.hpkePrivateKey }
  let privatePath = { leafIndex: own as number, privateKeys: leafKey as Record<number, Uint8Array> }
  if (pathSecret !== undefined) {
    const from = firstCommonAncestor(tree.value, own, toLeafIndex(info.signer))
    const above = await pathToRoot(tree.value, from, pathSecret, suite.kdf)
    privatePath = mergePrivateKeyPaths(await toPrivateKeyPath(above, own, suite), privatePath)
  }
  const [keySchedule, encryptionSecret] = await deriveKeySchedule(
    joinerSecret,
    noPsk,
    info.groupContext,
    suite.kdf,
  )
  const secretTree = await createSecretTree(
    leafWidth(tree.value.length),
    encryptionSecret,
    suite.kdf,
  )
  for (const secret of [encryptionSecret, joinerSecret]) wipe(secret)
  const state: ClientState = {
    groupContext: info.groupContext,
    ratchetTree: tree.value,
    privatePath,
    signaturePrivateKey: secrets.signaturePrivateKey,
    confirmationTag: info.confirmationTag,
    unappliedProposals: {},
    keySchedule,
    secretTree,
    historicalReceiverData: new Map(),
    groupActiveState: { kind: 'active' },
    clientConfig,
  }
  return ok({ state, extensions: info.extensions })
}

/**
 * Returns the state of the next epoch, and the commit for the other members. If this agent had a
 * leaf before, it is removed.
 */
export async function joinByCommit(
  info: GroupInfo,
  keys: OwnKeys,
  suite: CiphersuiteImpl,
): Promise<Result<{ state: ClientState; commit: MLSMessage }, JoinFault>> {
  return (await attempt(enterByCommit(info, keys, suite))) ?? err('group_info_external')
}

async function enterByCommit(
  info: GroupInfo,
  { keyPackage, secrets }: OwnKeys,
  suite: CiphersuiteImpl,
): Promise<Result<{ state: ClientState; commit: MLSMessage }, JoinFault>> {
  const external = info.extensions.find(({ extensionType }) => extensionType === 'external_pub')
  if (external === undefined) return err('group_info_external')
  if (info.groupContext.cipherSuite !== keyPackage.cipherSuite) return err('group_welcome_suite')
  const tree = await treeOf(info, suite)
  if (!tree.ok) return tree
  const { enc, secret: initSecret } = await exportSecret(external.extensionData, suite)
  const agent = membersOf([{ nodeType: 'leaf', leaf: keyPackage.leafNode }]).get(0)?.agent
  const former = [...membersOf(tree.value)].find(([, member]) => member.agent === agent)?.[0]
  const before = former === undefined ? tree.value : removeLeafNode(tree.value, toLeafIndex(former))
  const [withLeaf, node] = addLeafNode(before, keyPackage.leafNode)
  const own = nodeToLeafIndex(node)
  const [after, path, pathSecrets, leafKey] = await createUpdatePath(
    withLeaf,
    own,
    info.groupContext,
    secrets.signaturePrivateKey,
    suite,
  )
  const keys = await toPrivateKeyPath(pathToPathSecrets(pathSecrets), own, suite)
  const last = pathSecrets.at(-1)
  const commitSecret =
    last === undefined
      ? new Uint8Array(suite.kdf.size)
      : await getCommitSecret(after, toNodeIndex(last.nodeIndex), last.secret, suite.kdf)
  const proposals: Proposal[] = [
    ...(former === undefined
      ? []
      : [{ proposalType: 'remove' as const, remove: { removed: former } }]),
    { proposalType: 'external_init', externalInit: { kemOutput: enc } },
  ]
  const { signature, framedContent } = await createContentCommitSignature(
    info.groupContext,
    'mls_public_message',
    { proposals: proposals.map((proposal) => ({ proposalOrRefType: 'proposal', proposal })), path },
    { senderType: 'new_member_commit' },
    new Uint8Array(0),
    secrets.signaturePrivateKey,
    suite.signature,
  )
  const groupContext = await nextEpochContext(
    info.groupContext,
    'mls_public_message',
    framedContent,
    signature,
    await treeHashRoot(after, suite.hash),
    info.confirmationTag,
    suite.hash,
  )
  const noPsk = new Uint8Array(suite.kdf.size)
  const epoch = await initializeEpoch(initSecret, commitSecret, groupContext, noPsk, suite.kdf)
  const { keySchedule, encryptionSecret, joinerSecret } = epoch
  const { confirmationKey, membershipKey } = keySchedule
  const { confirmedTranscriptHash } = groupContext
  const tag = await createConfirmationTag(confirmationKey, confirmedTranscriptHash, suite.hash)
  const secretTree = await createSecretTree(leafWidth(after.length), encryptionSecret, suite.kdf)
  const auth = { signature, confirmationTag: tag, contentType: 'commit' as const }
  const framed = { content: framedContent, auth, wireformat: 'mls_public_message' as const }
  const publicMessage = await protectPublicMessage(membershipKey, groupContext, framed, suite)
  for (const secret of [commitSecret, initSecret, encryptionSecret, joinerSecret]) wipe(secret)
  const state: ClientState = {
    groupContext,
    ratchetTree: after,
    privatePath: updateLeafKey(keys, await suite.hpke.exportPrivateKey(leafKey)),
    signaturePrivateKey: secrets.signaturePrivateKey,
    confirmationTag: tag,
    unappliedProposals: {},
    keySchedule,
    secretTree,
    historicalReceiverData: new Map(),
    groupActiveState: { kind: 'active' },
    clientConfig,
  }
  const commit = { version: 'mls10' as const, wireformat: 'mls_public_message' as const }
  return ok({ state, commit: { ...commit, publicMessage } })
}

/** Returns the tree in a group's public state, if it is valid and signed by a member. */
async function treeOf(
  info: GroupInfo,
  suite: CiphersuiteImpl,
): Promise<Result<RatchetTree, JoinFault>> {
  const tree = await attempt(Promise.resolve(info).then(ratchetTreeFromExtension))
  const signer = tree?.[leafToNodeIndex(toLeafIndex(info.signer))]
  if (tree === undefined || signer?.nodeType !== 'leaf') return err('group_info_tree')
  const key = signer.leaf.signaturePublicKey
  if (!(await verifyGroupInfoSignature(info, key, suite.signature)))
    return err('group_info_signature')
  const checked = await checkTree(tree, info.groupContext, suite)
  return checked.ok ? ok(tree) : checked
}

/** Turns errors that the library throws for received data into values. */
async function attempt<Value>(work: Promise<Value>): Promise<Value | undefined> {
  try {
    return await work
  } catch {
    return undefined
  }
}
