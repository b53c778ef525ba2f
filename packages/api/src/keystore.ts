// The published names of `myelin/keystore`.

export {
  type KeyPlace,
  type KeyPlaceName,
  type KeyPlaceParts,
  KeystoreError,
  type KeystoreErrorCode,
  keyPlaceNames,
  openKeyProvider,
} from '@myelin/keystore'
