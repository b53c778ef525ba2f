/**
 * Encoding and decoding for everything that agents send: packets, varints, compression,
 * MessagePack, signed envelopes and message types. This package uses no clock, socket or disk.
 */

export type { Check, Schema } from '@myelin/base/check'
export {
  type CompressionName,
  type CompressOptions,
  compress,
  type DecompressOptions,
  decompress,
} from './compression/compress.ts'
export type { CompressionFault } from './compression/compression-fault.ts'
export { lz4Compress, lz4Decompress, lz4Malformed, lz4TargetFull } from './compression/lz4.ts'
export {
  type BincodeType,
  type BincodeValue,
  bincode,
  decodeBincode,
  encodeBincode,
} from './encoding/bincode.ts'
export { canonicalJson, type JsonValue, parseCanonicalJson } from './encoding/canonical-json.ts'
export {
  decodeExactMsgpack,
  decodeWholeMsgpack,
  encodeExactMsgpack,
  hasBigintFloats,
  withPlainIntegers,
} from './encoding/exact-msgpack.ts'
export {
  decodeMsgpack,
  encodeMsgpack,
  MsgpackExtension,
  MsgpackTimestamp,
} from './encoding/msgpack.ts'
export {
  type MsgpackFault,
  type MsgpackLimits,
  msgpackLimitsDefault,
} from './encoding/msgpack-scan.ts'
export {
  readVarint,
  varintLength,
  varintLengthAt,
  varintOversize,
  varintTruncated,
  writeVarint,
} from './encoding/varint.ts'
export {
  decodeEnvelope,
  type Envelope,
  type EnvelopeFault,
  encodeEnvelope,
  envelopeSigningBytes,
  envelopeVersion,
  type Message,
} from './envelope.ts'
export { WireError, type WireErrorCode } from './errors.ts'
export {
  compressionThresholdBytesDefault,
  decompressedBytesMaxDefault,
  envelopePayloadBytesMax,
  messageTypeIdCustomMin,
  messageTypeIdMax,
  messageTypeNameBytesMax,
  nnpHandshakeBytesMax,
  nnpHeaderBytes,
  packetHeaderBytes,
} from './limits.ts'
export { bincodeType } from './message-types/bincode-type.ts'
export {
  type BuiltInName,
  type BuiltInPayloads,
  builtInMessageTypes,
  builtInTypes,
  type Coordination,
  type Discovery,
  type Heartbeat,
  type NeuralUpdate,
  type Ping,
  type Pong,
  type StatusUpdate,
  type TaskAssignment,
} from './message-types/built-in-types.ts'
export {
  featureTypeProblem,
  isFeatureType,
  keepTypesForFeatures,
} from './message-types/feature-types.ts'
export {
  accessTypeName,
  datagramControlTypeName,
  deliveryAckTypeName,
  deliveryTypeName,
  handoverTypeName,
  internalTypes,
  introductionsTypeName,
  joinedTypeNames,
  mailReceiptsTypeName,
  mailTypeName,
  publicationTypeName,
  subscriptionsTypeName,
} from './message-types/internal-types.ts'
export { type JsonTypeOptions, jsonType } from './message-types/json-type.ts'
export { isMessageTypeName } from './message-types/message-name.ts'
export {
  checks,
  type SchemaTypeOptions,
  schemaType,
} from './message-types/message-schema.ts'
export {
  type MessageType,
  MessageTypes,
  type MessageTypesOptions,
} from './message-types/message-types.ts'
export type {
  BackwardData,
  ForwardData,
  HebbianData,
  NeuralDataCodec,
  NeuralDataFault,
  WeightSync,
} from './nnp/neural-data.ts'
export {
  decodeNnp,
  decodeNnpPayload,
  encodeNnp,
  type NnpFault,
  type NnpMessage,
  type NnpPacket,
} from './nnp/nnp.ts'
export { NnpDecoder, type NnpDecoderOptions, RisingSequence } from './nnp/nnp-decoder.ts'
export type {
  NnpDisconnect,
  NnpError,
  NnpHandshake,
  NnpHandshakeAck,
  NnpHeartbeat,
  NnpPayloadFault,
  NnpPayloads,
  NnpType,
} from './nnp/nnp-payloads.ts'
export {
  frameKinds,
  messageCreditBytes,
  messageFlags,
  messageHeaderBytes,
  messagePartHeaderBytes,
  requestNotes,
  type SettingsFrame,
  streamCreditBytes,
  streamFlags,
  streamHeaderBytes,
  withoutRequestNote,
} from './packets/frame.ts'
export { type FrameFault, type FrameSink, readFrames } from './packets/frame-reader.ts'
export {
  encodeFrame,
  writeMessageHeader,
  writeMessagePartHeader,
  writeStreamHeader,
} from './packets/frame-writer.ts'
export { encodeLegacyNpro, legacyNproFormat } from './packets/legacy-npro.ts'
export {
  decodePacketHeader,
  encodePacket,
  type PacketFault,
  type PacketFormat,
  type PacketHeader,
  packetFlags,
  packetFormat,
  writePacketHeader,
} from './packets/packet.ts'
export {
  PacketDecoder,
  type PacketDecoderOptions,
  type PacketSink,
} from './packets/packet-decoder.ts'
