// The SDK does not export the types of a provider's interface.

import type { wrapLanguageModel } from 'ai';

export type Model = ReturnType<typeof wrapLanguageModel>;
export type Params = Parameters<Model['doStream']>[0];
export type Generated = Awaited<ReturnType<Model['doGenerate']>>;
