/**
 * Lists, texts and maps that merge: Yjs documents that are stored in a vault. Needs the package yjs.
 *
 * ```ts
 * // Needs: the package yjs
 * import { createAgent } from 'myelin'
 * import { openDocument } from 'myelin/vault/documents'
 *
 * await using agent = await createAgent({ name: 'alice' })
 * await using plan = await openDocument(await agent.vault.open('project'), 'plan')
 * plan.doc.getArray('steps').push(['write the summary'])
 * await plan.save()
 * console.log(plan.doc.getArray('steps').get(0)) // prints: write the summary
 * ```
 *
 * @module
 */

export { type DocumentOptions, openDocument, type VaultDocument } from './document.ts'
export type { DocumentVault } from './stored-updates.ts'
