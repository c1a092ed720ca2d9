import type { Order, Timeline } from '@shop/contracts';
import { useEffect } from 'preact/hooks';
import { orders } from '../connection/clients.ts';
import { useLoaded } from '../connection/loaded.ts';
import { preciseTime } from '../design/numbers.ts';

const titles: Readonly<Record<string, string>> = {
	begin: 'Accept the order',
	reserve: 'Reserve the products',
	charge: 'Take the payment',
	settle: 'Record the outcome',
};

const tones = { begun: 'warn', waits: 'warn', done: 'good', rejected: 'bad', compensated: 'plain' };

/** Shows the steps of the saga of an order, and reads them every second until it has ended. */
export function CheckoutSteps({ order: { id, status } }: { readonly order: Order }) {
	const { value, retry } = useLoaded((signal) => orders.timeline({ id }, { signal }), status);
	useEffect(() => {
		const timer = value?.isOver === false ? setTimeout(retry, 1_000) : undefined;
		return () => clearTimeout(timer);
	}, [value]);
	if (value === undefined || value.steps.length === 0) return null;
	return (
		<section class="card">
			<h2 id="steps">Checkout</h2>
			<ol class="steps" aria-labelledby="steps">
				{value.steps.map((step) => (
					<Step key={step.name} {...step} />
				))}
			</ol>
		</section>
	);
}

function Step({ name, state, at }: Timeline['steps'][number]) {
	return (
		<li>
			<span>{titles[name] ?? name}</span>
			<span class={`status ${tones[state]}`}>{state}</span>
			<time class="fine" dateTime={at}>
				{preciseTime(at)}
			</time>
		</li>
	);
}
