/**
 * Model requests, tool calls and approvals of the Vercel AI SDK as steps of a saga.
 *
 * @module
 */

export { type ApprovalOptions, type ApprovalRequest, approval } from './approval.ts';
export { approvalCheck } from './approval-check.ts';
export {
	type DurableModelOptions,
	durableModel,
	type ModelPart,
	textDeltas,
} from './durable-model.ts';
export { durableTools, stepOf } from './durable-tools.ts';
export { filePart } from './file-part.ts';
export type { RetryOptions } from './journaled-step.ts';
