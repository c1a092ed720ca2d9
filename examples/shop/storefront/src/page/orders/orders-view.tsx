import type { Order } from '@shop/contracts';
import { useState } from 'preact/hooks';
import { endSession, session } from '../account/session.ts';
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
				<span>Signed in as {session.value?.email}</span>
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
					<OrderLine key={order.id} order={order} />
				))}
			</ul>
			{list?.items.length === 0 && <p class="lead">You have not ordered anything yet.</p>}
			<ShowMore list={list} />
			<FailureNotice failure={failure} />
		</Page>
	);
}

function OrderLine({ order: { id, status, lines, total, createdAt } }: { readonly order: Order }) {
	return (
		<li class="line">
			<div>
				<h2>
					<a href={`/orders/${id}`}>{moment(createdAt)}</a>
				</h2>
				<p class="fine">{counted(lines.length, 'product')}</p>
			</div>
			<StatusLabel status={status} />
			<p class="price">{money(total.amountMinor)}</p>
		</li>
	);
}
