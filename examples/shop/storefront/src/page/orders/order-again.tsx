import type { Order } from '@shop/contracts';
import { useState } from 'preact/hooks';
import { customer } from '../account/session.ts';
import { withQuantity } from '../basket/basket.ts';
import { changeBasket } from '../basket/kept-basket.ts';
import { loadProducts } from '../catalogue/load-products.ts';
import { type Failure, failureOf } from '../connection/failure.ts';
import { FailureNotice, Notice } from '../design/notice.tsx';
import { go } from '../layout/navigation.ts';

/** Fills the basket with the products of an order, as far as they are in stock. */
export function OrderAgain({ order }: { readonly order: Order }) {
	const [soldOut, setSoldOut] = useState<readonly string[]>([]);
	const [failure, setFailure] = useState<Failure>();
	const again = async (): Promise<void> => {
		try {
			const missing = await putIntoBasket(order);
			if (missing.length === 0) go('/basket');
			setSoldOut(missing);
			setFailure(undefined);
		} catch (error) {
			setFailure(failureOf(error));
		}
	};
	return (
		<>
			<button type="button" class="button" onClick={() => void again()}>
				Order again
			</button>
			<FailureNotice failure={failure} />
			{soldOut.length > 0 && (
				<div role="alert">
					<Notice tone="warn" title={`Sold out: ${soldOut.join('; ')}`}>
						{soldOut.length < order.lines.length && (
							<p>
								The other products are in <a href="/basket">your basket</a>.
							</p>
						)}
					</Notice>
				</div>
			)}
		</>
	);
}

/** Returns the names of the products that are sold out. */
async function putIntoBasket({ lines }: Order): Promise<readonly string[]> {
	const owner = customer.peek();
	// A cancellation releases its stock a moment after the page has shown it.
	const skus = lines.map(({ sku }) => sku);
	const products = await loadProducts(skus, AbortSignal.timeout(10_000));
	const soldOut: string[] = [];
	for (const { sku, quantity } of lines) {
		const product = products.get(sku);
		if (product === undefined || product.available === 0) soldOut.push(product?.name ?? sku);
		else {
			const possible = Math.min(quantity, product.available);
			changeBasket((before) => withQuantity(before, product, possible), owner);
		}
	}
	return soldOut;
}
