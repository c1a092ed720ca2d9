import { type Order, orderNumber } from '@shop/contracts';
import { useRef, useState } from 'preact/hooks';
import { loadProducts } from '../catalogue/load-products.ts';
import { ProductLine } from '../catalogue/product-line.tsx';
import { orders } from '../connection/clients.ts';
import { type Failure, failureOf } from '../connection/failure.ts';
import { useLoaded } from '../connection/loaded.ts';
import { Amount } from '../design/amount.tsx';
import { FailureNotice } from '../design/notice.tsx';
import { moment, money } from '../design/numbers.ts';
import { MessagePage, Page } from '../layout/page.tsx';
import { CheckoutSteps } from './checkout-steps.tsx';
import { isFinal, useFollowedOrder } from './followed-order.ts';
import { OrderAgain } from './order-again.tsx';
import { Outcome } from './outcome.tsx';

export function OrderView({ id }: { readonly id: string }) {
	const { order, isLive, failure } = useFollowedOrder(id);
	if (failure?.kind === 'rejected') {
		return (
			<MessagePage title="Order not found" href="/orders" action="See your orders">
				You have no order with this number.
			</MessagePage>
		);
	}
	if (order === undefined)
		return (
			<main aria-busy={failure === undefined}>
				<FailureNotice failure={failure} />
			</main>
		);
	return (
		<Page title={`Order ${orderNumber(id)}, ${order.status}`} class="medium">
			<p class="between">
				<span>{moment(order.createdAt)}</span>
				{!isFinal(order) && (
					<span role="status">{isLive ? 'Live' : 'Reconnecting. The status may be old.'}</span>
				)}
			</p>
			<Content order={order} />
			<CheckoutSteps order={order} />
		</Page>
	);
}

function Content({ order }: { readonly order: Order }) {
	const skus = order.lines.map(({ sku }) => sku);
	const { value: products } = useLoaded((signal) => loadProducts(skus, signal), order.status);
	return (
		<>
			<div role="status">
				<Outcome order={order} products={products} />
			</div>
			<ul class="lines" aria-label="Products of this order">
				{order.lines.map(({ sku, quantity, price }) => (
					<ProductLine
						key={sku}
						sku={sku}
						name={products?.get(sku)?.name ?? sku}
						detail={`${quantity} × ${money(price.amountMinor)}`}
					>
						<p class="price">{money(price.amountMinor * quantity)}</p>
					</ProductLine>
				))}
			</ul>
			<p class="total">
				<span>Total</span>
				<span class="price">{money(order.total.amountMinor)}</span>
			</p>
			<Payment order={order} />
			{isFinal(order) ? <OrderAgain order={order} /> : <Cancel id={order.id} />}
		</>
	);
}

/** Shows how an order was paid or refunded, if credit had a part in it. */
function Payment({ order: { id, status } }: { readonly order: Order }) {
	const { value: paid } = useLoaded((signal) => orders.payment({ id }, { signal }), status);
	if (paid === undefined || paid.credit.amountMinor === 0) return null;
	const [credit, cash] =
		status === 'cancelled'
			? ['Back to your wallet', 'Refunded']
			: ['Paid with gift credit', 'Charged'];
	return (
		<div>
			<Amount label={credit} amountMinor={paid.credit.amountMinor} />
			<Amount label={cash} amountMinor={paid.cash.amountMinor} />
		</div>
	);
}

function Cancel({ id }: { readonly id: string }) {
	const [failure, setFailure] = useState<Failure>();
	const dialog = useRef<HTMLDialogElement>(null);
	const close = (): void => dialog.current?.close();
	const cancel = async (): Promise<void> => {
		close();
		try {
			await orders.cancel({ id });
			document.querySelector<HTMLElement>('h1')?.focus();
		} catch (error) {
			setFailure(failureOf(error));
		}
	};
	return (
		<>
			<button type="button" class="button" onClick={() => dialog.current?.showModal()}>
				Cancel order
			</button>
			<FailureNotice failure={failure} />
			<dialog ref={dialog} aria-labelledby="cancel-title">
				<h2 id="cancel-title">Cancel this order?</h2>
				<p>Your payment will be refunded.</p>
				<p class="between">
					<button type="button" class="button" onClick={close}>
						Keep order
					</button>
					<button type="button" class="button main" onClick={() => void cancel()}>
						Cancel order
					</button>
				</p>
			</dialog>
		</>
	);
}
