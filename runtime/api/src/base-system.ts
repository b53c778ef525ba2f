// The published names of `myelin/base/system`.

export { fileStore, memoryStore, systemClock, systemRandom } from '@myelin/base/system'
