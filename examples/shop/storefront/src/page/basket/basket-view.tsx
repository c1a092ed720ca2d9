import { useEffect, useState } from 'preact/hooks';
import { session } from '../account/session.ts';
import { loadProducts } from '../catalogue/load-products.ts';
import { ProductLine } from '../catalogue/product-line.tsx';
import type { Failure } from '../connection/failure.ts';
import { useLoaded } from '../connection/loaded.ts';
import { isUnavailable, returns } from '../connection/presence.ts';
import { FailureNotice, Notice } from '../design/notice.tsx';
import { counted, money, stockProblem } from '../design/numbers.ts';
import { MessagePage, Page } from '../layout/page.tsx';
import { type Basket, pieces, QUANTITY_MAX, withQuantity } from './basket.ts';
import { basket, changeBasket } from './kept-basket.ts';
import { checkout, placeOrder } from './place-order.ts';

export function BasketView() {
	const customer = session.value?.email;
	if (customer !== undefined && checkout.openFor(customer)?.isUnsure) return <UnconfirmedOrder />;
	if (basket.value.length > 0) return <FilledBasket />;
	return (
		<MessagePage title="Your basket is empty" href="/" action="See all products">
			This browser keeps your basket until you order.
		</MessagePage>
	);
}

/**
 * Sends an order without a response again: after a reload, when the shop is back, and on request.
 */
function UnconfirmedOrder() {
	const [failure, setFailure] = useState<Failure>();
	const isPlacing = checkout.isPlacing.value;
	const ask = async (): Promise<void> => setFailure(await placeOrder());
	useEffect(() => void ask(), [returns.value]);
	return (
		<Page title="Did your order arrive?" class="narrow">
			<Notice tone="warn" title="Your order was sent, but no response came back">
				<p>Asking again is safe. The shop recognises the order and places it once.</p>
				<button type="button" class="button" aria-disabled={isPlacing} onClick={() => void ask()}>
					{isPlacing ? 'Asking …' : 'Ask again'}
				</button>
			</Notice>
			<FailureNotice failure={failure} />
		</Page>
	);
}

function FilledBasket() {
	const skus = basket.value.map(({ product }) => product.sku);
	const { value: products } = useLoaded((signal) => loadProducts(skus, signal), skus.join());
	// Prices and stock may have changed since the products were added.
	const lines = basket.value.map(({ product, quantity }) => ({
		product: products?.get(product.sku) ?? product,
		quantity,
	}));
	return (
		<Page title="Basket" class="with-aside">
			<ul class="lines" aria-label="Products in your basket">
				{lines.map((line) => (
					<BasketLine key={line.product.sku} {...line} />
				))}
			</ul>
			<Summary lines={lines} />
		</Page>
	);
}

function BasketLine({ product, quantity }: Basket[number]) {
	const { sku, name, price, available } = product;
	const change = (to: number): void => changeBasket((before) => withQuantity(before, product, to));
	const remove = (): void => {
		change(0);
		// The focused button is gone.
		document.querySelector<HTMLElement>('h1')?.focus();
	};
	return (
		<ProductLine sku={sku} name={name} detail={`${money(price.amountMinor)} each`}>
			<input
				type="number"
				class="quantity"
				aria-label={`Quantity of ${name}`}
				min={1}
				max={QUANTITY_MAX}
				value={quantity}
				onInput={({ currentTarget: { validity, value } }) => {
					if (validity.valid && value !== '') change(Number(value));
				}}
				onBlur={({ currentTarget }) => {
					currentTarget.value = String(quantity);
				}}
			/>
			<p class="price">{money(price.amountMinor * quantity)}</p>
			<button type="button" class="link" aria-label={`Remove ${name}`} onClick={remove}>
				Remove
			</button>
			<p class="problem">{stockProblem(available, quantity)}</p>
		</ProductLine>
	);
}

function Summary({ lines }: { readonly lines: Basket }) {
	const [failure, setFailure] = useState<Failure>();
	const amounts = lines.map(({ product, quantity }) => product.price.amountMinor * quantity);
	const total = amounts.reduce((sum, amount) => sum + amount, 0);
	const isBlocked = isUnavailable.value || checkout.isPlacing.value;
	const order = async (): Promise<void> => {
		if (!isBlocked) setFailure(await placeOrder());
	};
	return (
		<section class="card" aria-label="Summary">
			<p class="total">
				<span>{counted(pieces(lines), 'item')}</span>
				<span class="price">{money(total)}</span>
			</p>
			{session.value === undefined ? (
				<a class="button main" href="/sign-in?next=/basket">
					Sign in to order
				</a>
			) : (
				<button
					type="button"
					class="button main"
					aria-disabled={isBlocked}
					onClick={() => void order()}
				>
					Place order
				</button>
			)}
			<p class="fine">
				{isUnavailable.value
					? 'You can order as soon as the shop responds.'
					: 'This is a demonstration: nothing is charged.'}
			</p>
			<FailureNotice failure={failure} />
		</section>
	);
}
