// The limits of this package for everything whose size a peer can choose, with units and relations.

import { assertLimits, kib, mib, packetPayloadBytesMax } from '@myelin/base'

/** Magic 4, version 1, flags 1, length 4. */
export const packetHeaderBytes = 10

/** Payloads below this size are not compressed, in bytes. */
export const compressionThresholdBytesDefault = 512
/** Level 1 is within a few per cent of level 3 for messages, and takes three quarters of the time. */
export const zstdLevel = 1

/** The default maximum size of decompressed data, in bytes. */
export const decompressedBytesMaxDefault = 16 * mib

/**
 * How much of a payload is sampled to estimate its compressibility, in runs that are spread over
 * all of it.
 */
export const probeRuns = 8
export const probeRunBytes = 32

/** Nested containers in one MessagePack value. */
export const msgpackDepthMaxDefault = 32

/** Nested containers in canonical JSON. */
export const canonicalJsonDepthMax = 32

/** Elements of one MessagePack array, and entries of one map. */
export const msgpackArrayLengthMaxDefault = 65_536
export const msgpackMapLengthMaxDefault = 4096

/**
 * Values of all kinds in one MessagePack message, so that a few bytes cannot create many objects.
 */
export const msgpackItemsMaxDefault = 262_144

export const msgpackStringBytesMaxDefault = 1 * mib
export const msgpackBinaryBytesMaxDefault = 16 * mib
export const msgpackExtensionBytesMaxDefault = 64 * kib

/** The longest name of a message type, in ASCII bytes. */
export const messageTypeNameBytesMax = 64

/** Types in one registry. */
export const messageTypesMaxDefault = 1024

/**
 * The lowest and the highest number for message types of applications. Built-in types have lower
 * numbers.
 */
export const messageTypeIdCustomMin = 64
/** The highest number of a message type. */
export const messageTypeIdMax = 65_535

/**
 * A complete signed envelope fits into a packet. Its fields without the payload take less than
 * this.
 */
export const envelopeOverheadBytesMax = 512
export const envelopeBytesMax = packetPayloadBytesMax
/** Size of the largest payload in an envelope, in bytes. */
export const envelopePayloadBytesMax = envelopeBytesMax - envelopeOverheadBytesMax

/**
 * Activations, gradients or parameters of a layer in one message, in bytes. This is the size of a
 * packet.
 */
export const neuralDataBytesMax = packetPayloadBytesMax

/**
 * The header of the neural network protocol: magic 4, version 1, type 1, length 4, sequence 8,
 * CRC-32 4.
 */
export const nnpHeaderBytes = 22

/** That protocol counts texts and layers with one byte. */
export const nnpTextBytesMax = 255
export const nnpLayersMax = 255

/** The longest handshake of that protocol: network, name, layers, capabilities. */
export const nnpHandshakeBytesMax = 16 + 1 + nnpTextBytesMax + 1 + nnpLayersMax * 2 + 4

/** Limits for the fields of the built-in message types. */
export const identifierBytesMax = 256
export const detailBytesMax = 4096
export const parametersMax = 256
export const tensorsMax = 4096
export const tensorRankMax = 8
export const discoveryRecordsMax = 64
export const discoveryRecordBytesMax = 64 * kib
export const pingNonceBytes = 8

/** Levels of arrays, maps and tags in one CBOR value. */
export const cborDepthMax = 32
/** Items of one CBOR array or map, whatever its head claims. */
export const cborItemsMax = 65_536

assertLimits(
  probeRuns * probeRunBytes <= compressionThresholdBytesDefault,
  'the sample fits the smallest payload',
)
assertLimits(
  decompressedBytesMaxDefault <= packetPayloadBytesMax,
  'a packet can carry the largest decompressed payload',
)
assertLimits(
  msgpackArrayLengthMaxDefault <= msgpackItemsMaxDefault,
  'one array does not exceed the number of items',
)
assertLimits(messageTypeIdMax < 2 ** 16, 'a message type id fits the u16 of a frame')
