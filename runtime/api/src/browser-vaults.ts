// The published names of `myelin/browser/vaults`.

export { vaults } from '@myelin/browser/vaults'
