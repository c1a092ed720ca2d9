/**
 * Replicated state machines for parties that do not trust each other, on PBFT.
 *
 * @module
 */

export type {
	StateMachineHandlers,
	StateMachineOptions,
	StateMachineSettings,
} from './features/byzantine/definition.ts';
export { replicatedStateMachine } from './features/byzantine/machine.ts';
