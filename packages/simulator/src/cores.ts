/**
 * Simulates the consensus protocols of `@flotilla/protocols` alone, without services.
 *
 * @module
 */

export { type CoresOptions, type CoresReport, simulateCores } from './cores/simulate-cores.ts';
