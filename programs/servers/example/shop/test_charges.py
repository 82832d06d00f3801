from shop import sql


def test_each_order_is_charged_once() -> None:
    charges = [order for (order,) in sql("select order_id from charges")]
    twice = sorted({order for order in charges if charges.count(order) > 1})
    assert not twice, f"charged twice: {twice}"
    unpaid = [order for (order,) in sql("select id from orders") if order not in charges]
    assert not unpaid, f"never charged: {unpaid}"
    assert len(charges) == 20, "the load has not placed its orders"
