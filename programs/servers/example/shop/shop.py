"""A shop. The web service takes orders, and a worker charges for them."""

import os
from typing import Any

import psycopg
from celery import Celery
from flask import Flask

web = Flask(__name__)
jobs = Celery("shop", broker=os.environ["BROKER_URL"])


def sql(statement: str, *values: object) -> list[Any]:
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as connection:
        cursor = connection.execute(statement, values)
        return list(cursor) if cursor.description else []


@web.put("/orders/<int:order>")
def place(order: int) -> str:
    sql("insert into orders values (%s) on conflict do nothing", order)
    charge.delay(order)
    return "placed"


@jobs.task
def charge(order: int) -> None:
    sql("insert into charges values (%s)", order)


if __name__ == "__main__":
    sql("create table orders (id int primary key); create table charges (order_id int)")
