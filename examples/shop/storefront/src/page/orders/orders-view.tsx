import { type Order, orderNumber, type Product } from '@shop/contracts';
import { useState } from 'preact/hooks';
import { endSession, session } from '../account/session.ts';
import { loadProducts } from '../catalogue/load-products.ts';
import { orders, users } from '../connection/clients.ts';
import { useLoaded } from '../connection/loaded.ts';
import { listLength, loadList, ShowMore } from '../design/list.tsx';
import { FailureNotice } from '../design/notice.tsx';
import { counted, moment, money } from '../design/numbers.ts';
import { go } from '../layout/navigation.ts';
import { Page } from '../layout/page.tsx';
import { StatusLabel } from './outcome.tsx';

export function OrdersView() {
	const length = listLength();
	const { value: list, failure } = useLoaded(
		(signal) => loadList(length, (page) => orders.list(page, { signal, consistency: 'causal' })),
		String(length),
	);
	const skus = [...new Set(list?.items.flatMap(({ lines }) => lines[0]?.sku ?? []))];
	const { value: products } = useLoaded((signal) => loadProducts(skus, signal), skus.join());
	const [hasFailed, setHasFailed] = useState(false);
	// Only the shop can remove the cookie, with which the next user of this browser would get tokens.
	const signOut = async (): Promise<void> => {
		await users.signOut({});
		go('/');
		endSession();
	};
	return (
		<Page title="Your orders" class="medium">
			<p class="between">
				<span class="address">Signed in as {session.value?.email}</span>
				<a href="/wallet">Your wallet</a>
				<button
					type="button"
					class="button"
					onClick={() => signOut().catch(() => setHasFailed(true))}
				>
					Sign out
				</button>
			</p>
			{hasFailed && (
				<FailureNotice failure={{ kind: 'broken', text: 'You are still signed in. Try again.' }} />
			)}
			<ul class="lines" aria-label="Your orders" aria-busy={list === undefined}>
				{list?.items.map((order) => (
					<OrderLine key={order.id} order={order} products={products} />
				))}
			</ul>
			{list?.items.length === 0 && <p class="lead">You have not ordered anything yet.</p>}
			<ShowMore list={list} />
			<FailureNotice failure={failure} />
		</Page>
	);
}

interface OrderLineProps {
	readonly order: Order;
	/** Has the first product of each order, by sku. */
	readonly products: ReadonlyMap<string, Product> | undefined;
}

function OrderLine({ order: { id, status, lines, total, createdAt }, products }: OrderLineProps) {
	const sku = lines[0]?.sku ?? '';
	return (
		<li class="line order">
			<div>
				<h2>
					<a href={`/orders/${id}`}>Order {orderNumber(id)}</a>
				</h2>
				<p>
					{products?.get(sku)?.name ?? sku}
					{lines.length > 1 && ` and ${counted(lines.length - 1, 'other product')}`}
				</p>
				<p class="fine">{moment(createdAt)}</p>
			</div>
			<p class="price">{money(total.amountMinor)}</p>
			<StatusLabel status={status} />
		</li>
	);
}
