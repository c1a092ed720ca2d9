import type { Order, OrderStatus, Product } from '@shop/contracts';
import { payments, wallets } from '../connection/clients.ts';
import { useLoaded } from '../connection/loaded.ts';
import { Notice } from '../design/notice.tsx';
import { money } from '../design/numbers.ts';

const tones = { pending: 'warn', confirmed: 'good', rejected: 'bad', cancelled: 'plain' } as const;

export function StatusLabel({ status }: { readonly status: OrderStatus }) {
	return <span class={`status ${tones[status]}`}>{status}</span>;
}

const outcomes = {
	pending: ['Your order is being processed', 'This page updates by itself.'],
	confirmed: ['Your order is confirmed', 'The products are reserved and paid.'],
	cancelled: ['Your order is cancelled', 'Your payment was refunded.'],
} as const;

interface OutcomeProps {
	readonly order: Order;
	/** The current data of the products by sku. */
	readonly products: ReadonlyMap<string, Product> | undefined;
}

/** Explains the status of an order. */
export function Outcome({ order, products }: OutcomeProps) {
	const { status, reason } = order;
	if (status === 'rejected') {
		if (reason === 'declined') return <Declined order={order} />;
		return <OutOfStock order={order} products={products} />;
	}
	const [title, text] = outcomes[status];
	return (
		<Notice tone={tones[status]} title={title}>
			<p>{text}</p>
		</Notice>
	);
}

function Declined({ order: { lines, total } }: { readonly order: Order }) {
	const { value } = useLoaded((signal) => payments.limit(undefined, { signal }), '');
	const limit = value?.limit.amountMinor ?? total.amountMinor;
	const { value: wallet } = useLoaded((signal) => wallets.get(undefined, { signal }), '');
	const credit = wallet?.balance.amountMinor ?? 0;
	const advice = lines.some(({ price }) => price.amountMinor > limit + credit)
		? 'One product alone costs more than that: order without it.'
		: 'Split the order into smaller ones.';
	return (
		<Notice tone="bad" title="The payment was declined">
			<p>
				This order costs {money(total.amountMinor)}. The shop accepts at most {money(limit)} in one
				payment{credit > 0 && `, beside your gift credit of ${money(credit)}`}. {advice}
			</p>
			<p>Nothing was charged.</p>
		</Notice>
	);
}

function OutOfStock({ order, products }: OutcomeProps) {
	return (
		<Notice tone="bad" title="Not enough in stock">
			{order.lines.map(({ sku, quantity }) => {
				const { name, available } = products?.get(sku) ?? { name: sku, available: quantity };
				if (available >= quantity) return null;
				return (
					<p key={sku}>
						{name}: you ordered {quantity}, {available} left.
					</p>
				);
			})}
			<p>Nothing was reserved or charged.</p>
		</Notice>
	);
}
