/**
 * The small parts that every HTTP server of Flotilla shares. This entry point loads no third-party code.
 *
 * @module
 */

export { drained } from './drained.ts';
export { malformed, tooLarge, unsupported } from './rejections.ts';
