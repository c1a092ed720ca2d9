import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { z } from 'zod';

/** Any server with the chat API of OpenAI. */
export const ModelSettings = z.object({
	modelUrl: z.url().optional(),
	modelKey: z.string().default(''),
	modelName: z.string().default('default'),
});

export function modelOf({ modelUrl, modelKey, modelName }: z.infer<typeof ModelSettings>) {
	const server = modelUrl
		? { baseURL: modelUrl }
		: { baseURL: 'https://model.invalid', fetch: standIn };
	return createOpenAICompatible({ name: 'model', apiKey: modelKey, ...server })(modelName);
}

/** No model: it takes the first sentence for a summary, so that the example runs without an account. */
async function standIn(_url: unknown, request?: RequestInit): Promise<Response> {
	const { messages } = JSON.parse(String(request?.body));
	const { role, content } = messages.at(-1);
	const summary = /\n\s*([^.\n]{1,200})/.exec(content)?.[1] ?? 'An empty paper';
	const call = {
		index: 0,
		id: 'publish',
		function: { name: 'publish', arguments: JSON.stringify({ summary }) },
	};
	const choice =
		role === 'tool'
			? { delta: { content: ' The editor has decided.' }, finish_reason: 'stop' }
			: {
					delta: {
						content: 'No model is set up, so I propose the first sentence.',
						tool_calls: [call],
					},
					finish_reason: 'tool_calls',
				};
	return new Response(`data: ${JSON.stringify({ choices: [choice] })}\n\n`);
}
