// How the MLS library keeps secrets and checks credentials.

import type { ClientConfig } from 'ts-mls/clientConfig.js'
import { defaultKeyPackageEqualityConfig } from 'ts-mls/keyPackageEqualityConfig.js'
import { ratchetStepsMax } from '../limits.ts'
import { isCredentialOf } from '../member.ts'

export const clientConfig: ClientConfig = {
  keyRetentionConfig: {
    // The library would keep a skipped step as the secret of the ratchet itself, which decrypts
    // everything that came after it. Messages of one sender arrive in order, so none is kept.
    retainKeysForGenerations: 0,
    // `Epochs` keeps past epochs.
    retainKeysForEpochs: 1,
    maximumForwardRatchetSteps: ratchetStepsMax,
  },
  // The time limit is that of invitations, which use the injected clock.
  lifetimeConfig: { maximumTotalLifetime: 2n ** 63n - 1n, validateLifetimeOnReceive: false },
  keyPackageEqualityConfig: defaultKeyPackageEqualityConfig,
  paddingConfig: { kind: 'padUntilLength', padUntilLength: 256 },
  authService: {
    validateCredential: async (credential, signaturePublicKey) =>
      isCredentialOf(credential, signaturePublicKey),
  },
}
