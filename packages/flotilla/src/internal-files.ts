// The part of `flotilla/internal` that only an app with a bucket loads.

export { signedUrlPrefix } from './call/files/file-server.ts';
export { fileTransferLimits } from './call/files/limits.ts';
export { fileHeaders } from './contract/file-names.ts';
