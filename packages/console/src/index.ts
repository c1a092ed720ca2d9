export type { InjectFault } from './faults.ts';
export { openConsole, tokenFileOf } from './open-console.ts';
export type { ConsoleOptions } from './options.ts';
