"""Cases of test_kubernetes.py: installing the chart."""
