---
# Items of `freehold cost`. `offer`, `usage_type` and `operation` identify an item in the AWS price list of any region.
# Usage types have no prefix of a region here. Instance types also have their `vcpu` and `memory_gb`.
items:
  # What our hosts run on.
  t3.small:
    {unit: hour, vcpu: 2, memory_gb: 2, offer: AmazonEC2, usage_type: "BoxUsage:t3.small", operation: RunInstances}
  t3.medium:
    {unit: hour, vcpu: 2, memory_gb: 4, offer: AmazonEC2, usage_type: "BoxUsage:t3.medium", operation: RunInstances}
  c7i.large:
    {unit: hour, vcpu: 2, memory_gb: 4, offer: AmazonEC2, usage_type: "BoxUsage:c7i.large", operation: RunInstances}
  c7i.xlarge:
    {unit: hour, vcpu: 4, memory_gb: 8, offer: AmazonEC2, usage_type: "BoxUsage:c7i.xlarge", operation: RunInstances}
  disk: {unit: GB-month, offer: AmazonEC2, usage_type: "EBS:VolumeUsage.gp3"}
  snapshot: {unit: GB-month, offer: AmazonEC2, usage_type: "EBS:SnapshotUsage"}
  s3: {unit: GB-month, offer: AmazonS3, usage_type: TimedStorage-ByteHrs}
  # For each direction.
  between_zones: {unit: GB, offer: AWSDataTransfer, usage_type: DataTransfer-Regional-Bytes}

  # What both need.
  public_address: {unit: hour, offer: AmazonVPC, usage_type: "PublicIPv4:InUseAddress"}
  nat_gateway: {unit: hour, offer: AmazonEC2, usage_type: NatGateway-Hours}
  to_internet: {unit: GB, offer: AWSDataTransfer, usage_type: DataTransfer-Out-Bytes}

  # What is managed.
  alb: {unit: hour, offer: AWSELB, usage_type: LoadBalancerUsage, operation: "LoadBalancing:Application"}
  alb_lcu: {unit: LCU-hour, offer: AWSELB, usage_type: LCUUsage, operation: "LoadBalancing:Application"}
  waf_acl: {unit: month, offer: awswaf, usage_type: WebACLV2}
  waf_rule: {unit: month, offer: awswaf, usage_type: RuleV2}
  waf_requests: {unit: million, offer: awswaf, usage_type: RequestV2-Tier1}
  fargate_cpu: {unit: vCPU-hour, offer: AmazonECS, usage_type: "Fargate-vCPU-Hours:perCPU"}
  fargate_memory: {unit: GB-hour, offer: AmazonECS, usage_type: Fargate-GB-Hours}
  aurora_r6g_large:
    {unit: hour, offer: AmazonRDS, usage_type: "InstanceUsage:db.r6g.large", operation: "CreateDBInstance:0021"}
  aurora_storage: {unit: GB-month, offer: AmazonRDS, usage_type: "Aurora:StorageUsage"}
  aurora_io: {unit: million, offer: AmazonRDS, usage_type: "Aurora:StorageIOUsage"}
  valkey_t4g_small:
    {unit: hour, offer: AmazonElastiCache, usage_type: "NodeUsage:cache.t4g.small",
     operation: "CreateCacheCluster:Valkey"}
  # The usage type differs by region.
  sqs_requests: {unit: million, offer: AWSQueueService, usage_type: [Requests-RBP, Requests-Tier1]}
  cloudwatch_metric: {unit: metric-month, offer: AmazonCloudWatch, usage_type: "CW:MetricMonitorUsage"}
  cloudwatch_alarm: {unit: alarm-month, offer: AmazonCloudWatch, usage_type: "CW:AlarmMonitorUsage"}
  cloudwatch_logs: {unit: GB, offer: AmazonCloudWatch, usage_type: DataProcessing-Bytes, operation: PutLogEvents}
  cloudwatch_logs_kept: {unit: GB-month, offer: AmazonCloudWatch, usage_type: TimedStorage-ByteHrs}

# AWS prices without taxes, commitments and free tiers. Each price was read in a public file that quotes its source.
# `date` is the day on which that source was published. If no file had a price for a region, it is missing here, and
# `freehold cost` uses and marks the one of us-east-1. `freehold prices` downloads current prices to the cache folder.
regions:
  us-east-1:
    sources:
      ec2: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonEC2/current/us-east-1/index.json
      ec2_types: https://github.com/aws/karpenter-provider-aws/blob/265ee0ba5b8e337dec6b82dde965b03021ccb418/pkg/providers/pricing/zz_generated.pricing_aws.go
      vpc: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonVPC/20260911124513/us-east-1/index.json
      transfer: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AWSDataTransfer/20260831121448/us-east-1/index.json
      elb: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AWSELB/20260911124544/us-east-1/index.json
      ecs: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonECS/20260911124425/us-east-1/index.csv
      rds: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonRDS/current/us-east-1/index.json
      elasticache: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonElastiCache/current/us-east-1/index.json
      sqs: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AWSQueueService/20260911124607/us-east-1/index.json
      cloudwatch: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonCloudWatch/20260831092148/us-east-1/index.json
      cloudwatch_logs: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonCloudWatch/20260915152028/us-east-1/index.json
      s3: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonS3/20260831092225/us-east-1/index.json
      waf: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/awswaf/current/us-east-1/index.json
    prices:
      t3.small: {usd: 0.0208, source: ec2_types, date: 2026-02-09}
      t3.medium: {usd: 0.0416, source: ec2_types, date: 2026-02-09}
      c7i.large: {usd: 0.08925, source: ec2_types, date: 2026-02-09}
      c7i.xlarge: {usd: 0.1785, source: ec2_types, date: 2026-02-09}
      disk: {usd: 0.08, source: ec2, date: 2026-09-09}
      snapshot: {usd: 0.05, source: ec2, date: 2026-09-01}
      s3: {usd: 0.023, source: s3, date: 2026-08-31}
      between_zones: {usd: 0.01, source: transfer, date: 2026-08-31}
      public_address: {usd: 0.005, source: vpc, date: 2026-09-11}
      nat_gateway: {usd: 0.045, source: ec2, date: 2026-09-09}
      to_internet: {usd: 0.09, source: transfer, date: 2026-08-31}
      alb: {usd: 0.0225, source: elb, date: 2026-09-11}
      alb_lcu: {usd: 0.008, source: elb, date: 2026-09-11}
      waf_acl: {usd: 5.00, source: waf, date: 2026-09-14}
      waf_rule: {usd: 1.00, source: waf, date: 2026-09-14}
      waf_requests: {usd: 0.60, source: waf, date: 2026-01-07}
      fargate_cpu: {usd: 0.04048, source: ecs, date: 2026-09-11}
      fargate_memory: {usd: 0.004445, source: ecs, date: 2026-09-11}
      aurora_r6g_large: {usd: 0.26, source: rds, date: 2026-03-18}
      aurora_storage: {usd: 0.10, source: rds, date: 2026-07-28}
      aurora_io: {usd: 0.20, source: rds, date: 2026-07-28}
      valkey_t4g_small: {usd: 0.0256, source: elasticache, date: 2026-09-08}
      sqs_requests: {usd: 0.40, source: sqs, date: 2026-09-11}
      cloudwatch_metric: {usd: 0.30, source: cloudwatch, date: 2026-08-31}
      cloudwatch_alarm: {usd: 0.10, source: cloudwatch, date: 2026-08-31}
      cloudwatch_logs: {usd: 0.50, source: cloudwatch_logs, date: 2026-09-15}
      cloudwatch_logs_kept: {usd: 0.03, source: cloudwatch_logs, date: 2026-09-15}

  eu-central-1:
    sources:
      ec2: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonEC2/current/eu-central-1/index.csv
      ec2_c7i: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonEC2/20260925174521/eu-central-1/index.csv
      ec2_nat: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonEC2/20261104210305/eu-central-1/index.json
      vpc: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonVPC/current/eu-central-1/index.csv
      transfer: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AWSDataTransfer/current/eu-central-1/index.csv
      elb: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AWSELB/20261102102527/eu-central-1/index.json
      ecs: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonECS/20261019224317/eu-central-1/index.json
      rds: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonRDS/current/eu-central-1/index.csv
      elasticache: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonElastiCache/current/eu-central-1/index.json
      sqs: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AWSQueueService/current/eu-central-1/index.json
      cloudwatch: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonCloudWatch/20261104213532/eu-central-1/index.json
      cloudwatch_logs: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonCloudWatch/current/eu-central-1/index.json
      s3: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/AmazonS3/current/eu-central-1/index.csv
      waf: https://pricing.us-east-1.amazonaws.com/offers/v1.0/aws/awswaf/current/eu-central-1/index.json
      ec2_page: https://b0.p.awsstatic.com/pricing/2.0/meteredUnitMaps/ec2/USD/current/ec2-ondemand-without-sec-sel/EU%20(Frankfurt)/Linux/index.json
    prices:
      t3.small: {usd: 0.024, source: ec2, date: 2026-11-24}
      t3.medium: {usd: 0.048, source: ec2, date: 2026-11-24}
      c7i.large: {usd: 0.10185, source: ec2_page, date: 2026-10-27}
      c7i.xlarge: {usd: 0.2037, source: ec2_c7i, date: 2026-09-25}
      disk: {usd: 0.0952, source: ec2, date: 2026-11-24}
      snapshot: {usd: 0.054, source: ec2, date: 2026-11-24}
      s3: {usd: 0.0245, source: s3, date: 2026-11-25}
      between_zones: {usd: 0.01, source: transfer, date: 2026-11-19}
      public_address: {usd: 0.005, source: vpc, date: 2026-11-25}
      nat_gateway: {usd: 0.052, source: ec2_nat, date: 2026-11-04}
      to_internet: {usd: 0.09, source: transfer, date: 2026-11-19}
      alb: {usd: 0.027, source: elb, date: 2026-11-02}
      alb_lcu: {usd: 0.008, source: elb, date: 2026-11-02}
      waf_acl: {usd: 5.00, source: waf, date: 2026-09-14}
      waf_rule: {usd: 1.00, source: waf, date: 2026-09-14}
      waf_requests: {usd: 0.60, source: waf, date: 2026-09-14}
      fargate_cpu: {usd: 0.04656, source: ecs, date: 2026-10-19}
      fargate_memory: {usd: 0.00511, source: ecs, date: 2026-10-19}
      aurora_storage: {usd: 0.119, source: rds, date: 2026-10-08} # the day on which it was read
      aurora_io: {usd: 0.22, source: rds, date: 2026-10-08} # the day on which it was read
      valkey_t4g_small: {usd: 0.0288, source: elasticache, date: 2026-10-25} # the day on which it was read
      sqs_requests: {usd: 0.40, source: sqs, date: 2026-09-11} # the day on which it was read
      cloudwatch_metric: {usd: 0.30, source: cloudwatch, date: 2026-11-04}
      cloudwatch_alarm: {usd: 0.10, source: cloudwatch, date: 2026-11-04}
      cloudwatch_logs: {usd: 0.63, source: cloudwatch, date: 2026-11-04}
      cloudwatch_logs_kept: {usd: 0.0324, source: cloudwatch_logs, date: 2026-10-07}

# One server in EUR per month, without taxes: for each size the cheapest x86 type that is not burstable and shares no
# cores. `freehold prices` does not update these.
rented:
  credit: EU Cloud Price Index by MoveInfra, CC BY 4.0
  source: https://github.com/moveinfra/eu-cloud-prices/blob/09c584b695db5f288426e3bbd026e069ccf0576a/data/eu-cloud-prices.json
  date: 2026-10-28
  sizes: ["2 vCPUs, 8 GB", "4 vCPUs, 16 GB", "8 vCPUs, 32 GB"]
  providers:
    EC2, Frankfurt: {m6a.large: 67.86, m6a.xlarge: 135.73, m6a.2xlarge: 271.46}
    Hetzner, Falkenstein: {CCX13: 42.99, CCX23: 85.99, CCX33: 138.49}
    OVHcloud, Germany: {b3-8: 37.38, b3-16: 74.68, b3-32: 149.36}
