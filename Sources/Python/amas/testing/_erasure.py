"""Deletes conversations and customers in memory. The caller holds the cluster's lock."""

import datetime

from ._cluster import MemoryCluster
from ._task import Json


def delete_conversation(cluster: MemoryCluster, agent: str, key: str) -> None:
    """A turn that it has sent to another conversation belongs to that one."""
    if not (conversation := cluster.conversations.pop((agent, key), None)):
        return
    tasks = list(reversed(conversation.turns))
    for task in tasks:
        tasks.extend(child for child in task.children.values() if not child.turn)
        if not task.finished_sequence:
            cluster.finish(task, "cancelled", "the conversation was deleted")
    cluster.files.erase(conversation.id)


def erase_customer(cluster: MemoryCluster, customer: str) -> Json:
    """Returns the body of DELETE /api/v1/customers/{id}."""
    names = [name for name, conversation in cluster.conversations.items() if conversation.customer == customer]
    tasks = [task for task in cluster.tasks if task.customer == customer]
    uploads = [upload for upload, label in cluster.upload_customers.items() if label == customer]
    owners = {file_owner(customer), *map(cluster.owner_of, tasks)}
    files = set().union(*map(cluster.files.erase, owners))
    for name in names:
        delete_conversation(cluster, *name)
    for task in reversed(tasks):
        if not task.finished_sequence:
            cluster.finish(task, "cancelled", "the customer was erased")
        cluster.tasks.remove(task)
    for upload in uploads:
        del cluster.uploads[upload], cluster.upload_names[upload], cluster.upload_customers[upload]
    now = datetime.datetime.fromtimestamp(cluster.now, datetime.timezone.utc).isoformat().replace("+00:00", "Z")
    counts = {"conversations": len(names), "tasks": len(tasks), "files": len(files) + len(uploads), "tokens": 0}
    return {"status": "finished", "started_at": now, "finished_at": now, **counts}


def file_owner(customer: str) -> str:
    """The owner of the files that the test has created for this customer."""
    return f"customer {customer}"
