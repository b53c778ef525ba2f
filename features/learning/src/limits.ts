// The limits of this package: how large a data file, a network, a task or the update of a peer may
// be.

import { assert, mib } from '@myelin/base'

/** The width and height of a digit in pixels, in MNIST and from `generateDigits`. */
export const digitSide = 28
/** The number of pixels of a digit, which is the number of inputs of the network. */
export const digitPixels = digitSide * digitSide
/** The edges of a digit are counted in squares of so many pixels, in so many directions. */
export const edgeCellSide = 4
export const edgeDirections = 8
/** The number of inputs of a network that gets the edges of a digit instead of its pixels. */
export const edgeInputs = (digitSide / edgeCellSide) ** 2 * edgeDirections
/** The number of classes, the digits 0 to 9, which is the number of outputs of the network. */
export const digitClasses = 10

/** The most examples of one data set. The largest known file of this format has 60,000. */
export const datasetExamplesMax = 262_144
/** The most bytes of an unpacked IDX file: a header of 16 bytes, and the pixels. */
export const idxBytesMax = 16 + datasetExamplesMax * digitPixels

/** The most layers of a network, including the input layer. */
export const networkLayersMax = 8
/** The most units in one layer. */
export const networkUnitsMax = 4_096
/**
 * The most parameters of a network. As 32-bit floats they are the largest update that a peer may
 * send.
 */
export const networkParametersMax = 4_000_000

/** The most words of the text of a model. */
export const modelWordsMax = 64
/** The most values that all layers of a model keep for one example. */
export const modelValuesMax = 1_000_000
/** The most multiplications of a model for one example, which take about a tenth of a second. */
export const modelWorkMax = 100_000_000
/** The most values that a model may keep for a batch of a task. They take half a gigabyte. */
export const taskValuesMax = 2 ** 27

/** The highest numbers that a training task may contain. */
export const taskRoundMax = 1_000_000
export const taskEpochsMax = 1_000
export const taskBatchSizeMax = 4_096
export const taskLearningRateMax = 10
export const taskNoiseMax = 1_000_000
export const taskProximalMax = 1
/** The smallest norm at which a task may cut gradients off. Far below it, 32-bit floats lose the noise. */
export const taskClipMin = 1e-6
/** An example counts as zero if the square of the norm of its gradient is larger: the largest 32-bit float. */
export const gradientSquaresMax = 3.4e38
/** The most shards that a data set may be split into. */
export const shardCountMax = 4_096

/**
 * The default limit for the root mean square of an update's weights. Trained networks stay below
 * 0.2.
 */
export const updateWeightRmsMax = 4

/**
 * How much a private round can change one weight. In a training of digits, the first round changes
 * some by 0.5, and later ones less.
 */
export const changeRange = 2

/** Below this δ, the rounding of the accountant would matter. */
export const deltaMin = 1e-12

/** Each kind of use costs a Fourier transform. A ledger with more kinds counts by Rényi divergences alone. */
export const lossKindsMax = 16
/** The most uses with different noise or sampling in the account of a worker. */
export const accountKindsMax = 256
/** How often one worker may make a training pay for a task that has to be repeated. */
export const repeatsPerWorkerMax = 2
/** Deadlines follow the slowest worker, but not further than this, in ms. */
export const roundDeadlineMsMax = 3_600_000
export const modelDeadlineMsMax = 24 * 3_600_000
/** How long a round waits for a lost worker at most, unless the plan has a deadline. */
export const modelReturnMsMax = 3_600_000
/** The most weights of your own model. As 32-bit floats they fit the largest file that Node.js reads at once. */
export const modelWeightsMax = 500_000_000
export const modelFileBytesMax = 2 ** 31 - 1
/** A file of weights up to this size travels in its message, and a larger one in a stream. */
export const modelInlineBytesMax = 64 * 1024
/** Beyond this size, a coordinator keeps updates on disk and computes in a thread. */
export const modelSmallBytesMax = 4 * mib
/** A larger checkpoint does not enter the log of a cluster, but goes to the standby coordinators as a file. */
export const clusterValueBytesMax: number = mib
/** How often a worker may begin one task anew, each time after it was started again. */
export const taskStartsMax = 5
/** The most values that a program gives a round, and the most characters of a name and of a text. */
export const roundValuesMax = 32
export const valueNameLengthMax = 48
export const valueLengthMax = 256
/** For a peer without streams of weights, a file up to this size travels in one message, and a larger one in pieces. */
export const modelMessageBytesMax = 16 * mib - 64 * 1024
export const modelPieceBytes = 4 * mib
/** The most names of metrics that one worker adds to a training of your own model, and that all of them add. */
export const workerMetricsMax = 64
export const trainingMetricsMax = 256
/** The figures of single workers that a training keeps, in bytes of JSON. Those of older rounds give way. */
export const siteFiguresBytesMax: number = 2 ** 20
/** A metric beyond this does not count. So every mean and every difference of two is finite. */
export const metricValueMax = 1e100

/** The most shares of one secret: the numbers of GF(256) without 0, which is the secret. */
export const sharesMax = 255
/** The fewest members of one secure aggregation. With two, each would learn the other's update. */
export const aggregationMembersMin = 3
/** The most layers that an agent computes for others at once. */
export const stagesServedMax = 64
/** The most examples of a batch that a stage keeps. */
export const stageRowsMax = 4_096

/** The most members of a training by gossip. Each has a session with all others, and a pool holds 50 by default. */
export const gossipMembersMax = 50
/** How long an exchange of models waits for its last members, and how long it may take in all. */
export const gossipWaitMsDefault = 30_000
export const gossipTimeoutMsDefault = 600_000
/** The pauses between calls to a member that is not ready. */
export const gossipRetry = { firstMs: 25, maxMs: 1_000 } as const
/** The closing exchanges shrink the differences between honest members to this share. */
export const gossipSpreadShare = 0.01

/** With two servers, the second one gives no sum of fewer uploads than this. */
export const uploadsMin = 3
/** The most uploads of one round with two servers. */
export const uploadsMax = 4_096
/** The most values of an upload. Each takes 16 bytes in the half of the first server. */
export const uploadValuesMax = 2 ** 20
/** The most values of all uploads that the second server keeps for a round. They take about a gigabyte. */
export const uploadValuesHeldMax = 2 ** 25
/** The most memory of Prio3's WebAssembly, in pages of 64 KiB, so that every address is a positive 32-bit number. */
export const programPagesMax = 2 ** 15
/** Prio3 keeps so much wiped memory for its next call, for each field. More is given back. */
export const programBytesKeptMax = 2 ** 24
/** A GPU is used if it needs less than this share of the processor's time. Less of a gain may be chance. */
export const gpuTimeShareMax = 0.8
/** A GPU that takes longer to open, or for one program, is given up. */
export const gpuAnswerMsMax = 20_000
/** So many sizes of programs are measured. Further ones run on the processor. */
export const gpuSizesMax = 16
/** How much an upload can change one weight. */
export const uploadRange = 0.15
/** The most members of one secure aggregation. */
export const aggregationMembersMax = 1_000
/** Up to so many members of an aggregation, everybody is a neighbour of everybody. */
export const fullGraphMembersMax = 64

assert(idxBytesMax < 256 * mib, 'an unpacked data file must fit the memory of a small agent')
assert(
  Math.sqrt(gradientSquaresMax) * 2 ** -149 < 1e-12 * taskClipMin,
  'a delta that is rounded to the smallest float must not carry an example beyond its limit',
)
assert(uploadsMin * uploadValuesMax <= uploadValuesHeldMax, 'the largest uploads must give a sum')
assert(digitSide % edgeCellSide === 0, 'the squares must cover a picture')
assert(networkUnitsMax >= digitPixels, 'a picture must fit the input layer')
assert(networkParametersMax * 4 <= 16 * mib, 'the weights must fit the payload of one packet')
assert(
  taskRoundMax * shardCountMax < Number.MAX_SAFE_INTEGER,
  'each round and shard has a random stream of its own',
)
