"""Sluice's client. The modules torch, lightning and huggingface make training survive stops."""

from sluice.client import Client, Error, JobStatus, ServiceStatus

__all__ = ["Client", "Error", "JobStatus", "ServiceStatus"]
