/**
 * Writes contracts as `.proto` files, for `flotilla contract export`.
 *
 * @module
 */

export { protoFileOf } from './grpc/proto-text.ts';
