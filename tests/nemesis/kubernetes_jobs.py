"""Cases of test_kubernetes.py: the chart's jobs, and the whole way of an image."""
