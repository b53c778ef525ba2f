/**
 * Federated training for a swarm: digits to learn, a neural network, tasks for workers, and the
 * average of their updates.
 */

export {
  type Compression,
  compressChange,
  compressions,
  readChange,
} from './compression/compressions.ts'
export { ErrorFeedback } from './compression/error-feedback.ts'
export {
  countLabels,
  type Dataset,
  dataset,
  pixelsOf,
  selectExamples,
  sliceDataset,
} from './dataset.ts'
export { loadCheckpoint, saveCheckpoint } from './digits/checkpoint.ts'
export {
  defaultPlan,
  defaultPrivacy,
  defaultShape,
  defaultSummedPrivacy,
  mnistPlan,
} from './digits/defaults.ts'
export { type DigitsOptions, generateDigits } from './digits/digits.ts'
export { describeEdges, fitInputs } from './digits/edges.ts'
export { parseIdxImages, parseIdxLabels } from './digits/idx.ts'
export {
  firstNetwork,
  type NoiseSource,
  type PlanPrivacy,
  paceOf,
  planRound,
  privacyUse,
  roundCost,
  type SwarmPlan,
  swarmModel,
  testDigits,
} from './digits/plan.ts'
export type { BudgetEntry } from './digits/swarm-budget.ts'
export {
  runSwarmCoordinator,
  type SwarmCoordinatorOptions,
  type SwarmOutcome,
} from './digits/swarm-coordinator.ts'
export { runSwarmWorker, type SwarmWorkerOptions } from './digits/swarm-worker.ts'
export {
  decodeTask,
  encodeTask,
  loadShard,
  runTask,
  type TaskResult,
  type TrainingTask,
} from './digits/task.ts'
export { LearningError } from './errors.ts'
export { type Evaluation, evaluate } from './evaluation.ts'
export {
  checkUpdate,
  type UpdateBounds,
  type WeightUpdate,
  weightAverage,
  weightsFromBytes,
  weightsToBytes,
} from './federated.ts'
export { type GossipOptions, type GossipOutcome, trainByGossip } from './gossip/gossip-training.ts'
export {
  aggregationMembersMax,
  aggregationMembersMin,
  datasetExamplesMax,
  digitClasses,
  digitPixels,
  digitSide,
  edgeInputs,
  idxBytesMax,
  networkParametersMax,
  shardCountMax,
  updateWeightRmsMax,
} from './limits.ts'
export { type Backend, plainBackend } from './models/backend.ts'
export { jaxBackend } from './models/jax-backend.ts'
export { models } from './models/named-models.ts'
export { type OptimiserName, optimisers } from './models/optimiser.ts'
export { vectorBackend } from './models/vector-backend.ts'
export {
  createNetwork,
  type Network,
  type NetworkShape,
  networkFromWeights,
  parameterCount,
} from './network.ts'
export { type Model, modelFromFile, modelToFile } from './own-model/model.ts'
export { modelCheckpointPath } from './own-model/model-checkpoint.ts'
export { runModelCoordinator } from './own-model/model-coordinator.ts'
export type {
  ModelCoordinatorOptions,
  ModelEvent,
  ModelOutcome,
  ModelPlan,
  RoundGaps,
} from './own-model/model-events.ts'
export { runModelWorker } from './own-model/model-work.ts'
export type { ModelTask, ModelWorkerOptions } from './own-model/model-worker-options.ts'
export type { StageOptions, StageWeights } from './pipeline/dense-stage.ts'
export { localStage } from './pipeline/local-stage.ts'
export {
  joinWeights,
  type PipelineOptions,
  splitWeights,
  trainPipeline,
} from './pipeline/pipeline.ts'
export { RemoteStage, type RemoteStageOptions, type Stage } from './pipeline/remote-stage.ts'
export { type ServeStagesOptions, serveStages } from './pipeline/stage-server.ts'
export { type Prio3Choice, Prio3Gpu, type Prio3GpuOptions } from './prio3/engines/prio3-gpu.ts'
export type { Prio3Engine } from './prio3/engines/program.ts'
export {
  Prio3SumVec,
  type ReportFault,
  type SumVecOptions,
  type SumVecReport,
} from './prio3/prio3-sum-vec.ts'
export {
  noiseFor,
  type PrivacyBudget,
  PrivacyLedger,
  type PrivacyUse,
} from './privacy/ledger.ts'
export type { GaussianSteps } from './privacy/renyi.ts'
export type { SkellamSteps } from './privacy/skellam.ts'
export {
  checkReceipt,
  issueReceipts,
  type OwnPart,
  type ProvenReceipt,
  type RoundReceipt,
} from './receipts/round-receipt.ts'
export { ChangeClip } from './robust/change-clip.ts'
export { combineRobustly, type RobustRule, robustRules } from './robust/rules.ts'
export type { RoundResult, SwarmEvent, WorkerEvent } from './rounds/events.ts'
export { Aggregation } from './secure-aggregation/aggregation.ts'
export { AggregationMember } from './secure-aggregation/member.ts'
export type { AggregationTerms, Attendance, Consents } from './secure-aggregation/messages.ts'
export { meanOfSum, quantise, type ValueScale } from './secure-aggregation/quantise.ts'
export { SeededRandom, splitMix64 } from './seeded-random.ts'
export { ControlVariates } from './sessions/control-variates.ts'
export { type DeviceState, deviceFault } from './sessions/device.ts'
export { FederatedRound, type RoundUpdate } from './sessions/federated-round.ts'
export {
  type Candidate,
  FederatedSession,
  type FLSession,
  type FLStatus,
  type SessionProgress,
} from './sessions/federated-session.ts'
export { ServerOptimiser, type Strategy, strategies } from './sessions/server-optimiser.ts'
export { partitionByLabel, partitionIid, shardRange } from './shard.ts'
export type { TrainingCluster } from './standby/training-cluster.ts'
export type { StatementSigner } from './statement-signer.ts'
export { networkFromFile, networkToFile } from './tensors/network-file.ts'
export { networkToOnnx } from './tensors/onnx-file.ts'
export { decodeSafetensors, encodeSafetensors, type Tensor } from './tensors/safetensors.ts'
export {
  type TrainingOptions,
  type TrainingProgress,
  type TrainingReport,
  train,
  trainSteps,
} from './training.ts'
export { runSecondServer, type SecondServerOptions } from './two-servers/second-server-loop.ts'
