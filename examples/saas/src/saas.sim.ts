import { simulation } from '@flotilla/simulator';
import { Webhooks } from '@flotilla/webhooks/contract';
import { Papers } from './papers-contract.ts';

const app = import.meta.resolve('./app.ts');
const identity = { origin: 'https://saas.example', secret: 'a secret that only simulations use' };
const principal = {
	issuer: 'test',
	subject: 'ada',
	tenant: 'press',
	scopes: ['member', 'editor', 'webhooks'],
};
const url = 'https://press.example';

// Beside the generated calls and faults, an editor approves one paper.
export default simulation(
	'saas',
	app,
	{ settings: { identity }, settleMs: 3_600_000 },
	async (world) => {
		const [papers, messages] = [world.client(Papers, { principal }), new Set<string | null>()];
		world.double(url, ({ headers }) => {
			messages.add(headers.get('webhook-id'));
			return new Response(null, { status: 204 });
		});
		const publish = async (): Promise<void> => {
			const once = { idempotencyKey: 'once' };
			await world.retry(() => world.client(Webhooks, { principal }).createEndpoint({ url }, once));
			const { id } = await world.retry(() => papers.write({ name: 'a.txt', text: 'Ships.' }, once));
			await world.retry(async () => {
				for await (const { pieces } of papers.follow({ id }))
					for (const piece of pieces)
						if (typeof piece === 'object')
							return papers.decide({ id, request: piece.request, approved: true });
			});
		};
		await Promise.all([publish(), world.runWorkload()]);
		world.eventually('the paper is announced once', () => messages.size === 1);
	},
);
